tc_test(cli_diagnosis LINK status)
