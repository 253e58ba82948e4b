tc_test(traffic LINK traffic)
