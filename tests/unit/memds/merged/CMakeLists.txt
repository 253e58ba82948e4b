tc_test(memds_merged LINK memds_map)
