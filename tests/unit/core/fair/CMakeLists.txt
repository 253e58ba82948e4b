tc_test(core_fair LINK core_fair)
