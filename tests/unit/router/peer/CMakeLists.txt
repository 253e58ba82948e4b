tc_test(router_peer LINK router_http)
