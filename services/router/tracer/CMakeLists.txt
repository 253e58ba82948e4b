tc_library(router_tracer LINK router_api tracing apiclient rpc daemon proto base)
