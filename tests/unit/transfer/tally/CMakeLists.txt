tc_test(transfer_tally LINK transfer env_posix)
