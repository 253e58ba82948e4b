tc_test(cli_status LINK status)
