find_package(CURL REQUIRED)
tc_daemon(tercet-trigger LINK trigger apiclient catalog schema daemon daemon_rpc sigv4 CURL::libcurl rdkafka base)
