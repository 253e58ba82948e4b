tc_test(status LINK status)
