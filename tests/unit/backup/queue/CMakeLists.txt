tc_test(backup_queue LINK backup_queue)
