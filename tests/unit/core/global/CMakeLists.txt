tc_test(core_global LINK core_global)
