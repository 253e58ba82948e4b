tc_test(daemon_pool LINK daemon LABELS daemon)
