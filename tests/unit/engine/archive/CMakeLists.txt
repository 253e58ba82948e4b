tc_test(engine_archive LINK engine_archive env_sim)
