tc_test(backup_loader LINK jobs_runner)
target_link_options(test_backup_loader PRIVATE
    LINKER:--wrap=scrub_nodes_query,--wrap=scrub_nodes_deinit
    LINKER:--wrap=stop_token_call_begin,--wrap=stop_token_call_end
    LINKER:--wrap=jobs__find_stores,--wrap=jobs__may_continue,--wrap=jobs__fill_ticket
    LINKER:--wrap=jobs__await_indexes,--wrap=jobs__await_followers,--wrap=stored_next)
