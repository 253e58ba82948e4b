tc_test(core_reshape_shards LINK core_reshape base)
