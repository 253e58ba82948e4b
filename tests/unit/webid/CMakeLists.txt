tc_test(webid LINK webid LABELS unit daemon)
