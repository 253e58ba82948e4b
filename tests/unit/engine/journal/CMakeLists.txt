tc_test(engine_journal LINK engine_system)
