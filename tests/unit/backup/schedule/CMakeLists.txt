tc_test(backup_schedule LINK jobs_schedule)
