tc_test(encode LINK base)
