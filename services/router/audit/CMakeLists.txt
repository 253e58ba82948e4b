tc_library(router_audit LINK router_http daemon env_posix core_json base)
