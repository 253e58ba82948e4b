tc_test(memds_compact LINK memds_map)
