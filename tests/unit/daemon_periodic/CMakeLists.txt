tc_test(daemon_periodic LINK daemon LABELS daemon)
