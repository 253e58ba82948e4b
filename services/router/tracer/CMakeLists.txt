tc_library(router_tracer LINK router_api tracing http_client rpc daemon proto base)
