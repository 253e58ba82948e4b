tc_test(router_peer LINK http_server)
