tc_test(core_reshape_recovered LINK core_reshape base)
