tc_test(array LINK base)
