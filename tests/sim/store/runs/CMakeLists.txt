tc_test(sim_store LINK sim_store engine_store sim_kit engine_reference env_sim LABELS sim)
