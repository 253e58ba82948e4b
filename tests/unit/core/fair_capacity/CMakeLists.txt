tc_test(core_fair_capacity LINK core_fair)
