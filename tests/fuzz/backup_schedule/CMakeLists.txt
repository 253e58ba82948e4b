tc_fuzz(backup_schedule LINK jobs_schedule)
