tc_test(router_audit LINK router_audit LABELS unit daemon)
