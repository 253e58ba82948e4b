tc_test(router_access LINK router_exec route)
