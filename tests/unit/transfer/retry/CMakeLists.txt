tc_test(transfer_retry LINK transfer)
