tc_test(cli_recover_plan LINK recovery)
target_link_options(test_cli_recover_plan PRIVATE
    LINKER:--wrap=recover_call,--wrap=recover_list_groups,--wrap=records_open)
