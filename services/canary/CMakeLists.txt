find_package(CURL REQUIRED)
tc_daemon(tercet-canary LINK daemon daemon_rpc core_json sigv4 CURL::libcurl base)
