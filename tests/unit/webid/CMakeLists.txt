tc_test(webid LINK webid)
