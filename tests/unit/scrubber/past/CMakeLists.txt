tc_test(restore_past LINK restore_past env_sim)
