tc_test(router_streams_client LINK router_streams LABELS unit daemon)
