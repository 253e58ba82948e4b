tc_test(cli_groups LINK admin proto base)
