tc_test(http_client LINK http_client)
