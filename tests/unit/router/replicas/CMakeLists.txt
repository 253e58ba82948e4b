tc_test(router_replicas LINK router_exec)
