tc_test(engine_vector LINK engine_vector)
