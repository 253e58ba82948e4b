tc_fuzz(restore_plan LINK restore_plan env_sim)
