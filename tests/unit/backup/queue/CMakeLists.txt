tc_test(backup_queue LINK jobs_queue)
