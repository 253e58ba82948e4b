tc_fuzz(backup_schedule LINK backup_schedule)
