tc_test(core_txn_recovery LINK core_txn)
