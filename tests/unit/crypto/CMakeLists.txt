tc_test(crypto LINK crypto LABELS unit daemon)
