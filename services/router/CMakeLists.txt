tc_daemon(tercet-router LINK availability_reporter daemon daemon_rpc router_audit router_exec http_server
    router_identity router_tracer daemon_root_key)
