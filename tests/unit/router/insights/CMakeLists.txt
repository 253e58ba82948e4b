tc_test(router_insights LINK router_exec)
