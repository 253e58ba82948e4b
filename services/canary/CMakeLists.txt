find_package(CURL REQUIRED)
tc_daemon(tercet-canary LINK daemon core_json sigv4 CURL::libcurl base)
