tc_test(backup_schedule LINK backup_schedule)
