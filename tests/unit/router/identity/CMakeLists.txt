tc_test(router_identity LINK router_identity LABELS unit daemon)
