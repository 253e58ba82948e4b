tc_test(engine_rowset LINK engine_rowset env_sim)
