tc_test(daemon_events LINK daemon_events)
