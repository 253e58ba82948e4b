tc_test(restore_history LINK restore_history env_sim)
