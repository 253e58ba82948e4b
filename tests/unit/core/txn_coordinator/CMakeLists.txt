tc_test(core_txn_coordinator LINK core_txn)
