tc_daemon(tercet-canary LINK availability_reporter daemon daemon_rpc apiclient core_json sigv4 http_client base)
