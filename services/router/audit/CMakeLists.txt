tc_library(router_audit LINK http_server daemon env_posix core_json base)
