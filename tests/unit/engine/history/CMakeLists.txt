tc_test(engine_history LINK engine_store)
