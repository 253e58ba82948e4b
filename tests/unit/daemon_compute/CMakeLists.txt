tc_test(daemon_compute LINK daemon_compute LABELS unit daemon)
