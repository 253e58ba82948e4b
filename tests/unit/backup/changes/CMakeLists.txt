tc_test(backup_changes LINK jobs_changes engine_system env_sim)
