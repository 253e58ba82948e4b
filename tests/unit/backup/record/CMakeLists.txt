tc_test(backup_record LINK backup_jobs)
target_link_options(test_backup_record PRIVATE LINKER:--wrap=catalog_write,--wrap=catalog_get)
