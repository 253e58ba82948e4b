tc_test(core_policy LINK core_policy)
