tc_test(router_http LINK http_server LABELS unit daemon)
