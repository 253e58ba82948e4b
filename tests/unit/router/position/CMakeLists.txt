tc_test(router_position LINK router_exec)
