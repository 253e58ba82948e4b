tc_test(backup_followers LINK jobs_runner)
target_link_options(test_backup_followers PRIVATE
    LINKER:--wrap=scrub_nodes_query LINKER:--wrap=scrub_nodes_query_tables
    LINKER:--wrap=scrub_nodes_group LINKER:--wrap=scrub_nodes_deinit LINKER:--wrap=jobs__mono_ms
    LINKER:--wrap=daemon_log_write)
