tc_test(backup_bulk LINK jobs_bulk engine_system)
