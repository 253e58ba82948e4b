tc_test(cli_load LINK status)
