tc_test(backup_record LINK jobs_runner)
target_link_options(test_backup_record PRIVATE LINKER:--wrap=catalog_write,--wrap=catalog_get)
