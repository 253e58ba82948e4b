tc_fuzz(lsm LINK engine_lsm)
