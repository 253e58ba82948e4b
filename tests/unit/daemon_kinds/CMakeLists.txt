tc_test(daemon_kinds LINK daemon)
