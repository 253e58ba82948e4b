tc_test(catalog_stores LINK catalog)
