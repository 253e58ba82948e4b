tc_daemon(tercet-router LINK availability_reporter daemon daemon_rpc router_audit router_exec router_http
    router_identity router_tracer daemon_root_key)
target_include_directories(tercet-router PRIVATE ${PROJECT_SOURCE_DIR}/services)
