tc_test(cli_restore_captures LINK recovery)
