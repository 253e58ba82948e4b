tc_test(router_streams LINK router_exec)
