tc_test(backoff LINK base)
