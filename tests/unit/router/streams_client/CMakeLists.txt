tc_test(router_streams_client LINK cluster_streams LABELS unit daemon)
