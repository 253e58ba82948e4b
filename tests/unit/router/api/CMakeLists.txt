tc_test(router_api LINK router_exec LABELS unit daemon)
