tc_fuzz(tree_codec LINK engine_lsm crypto)
