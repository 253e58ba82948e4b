tc_test(backup_changes LINK backup_changes engine_system env_sim)
