tc_test(catalog_leader LINK catalog)
