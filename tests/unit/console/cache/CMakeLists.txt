tc_test(console_cache LINK console_cache LABELS unit daemon)
