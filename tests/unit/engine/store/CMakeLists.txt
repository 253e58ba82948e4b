tc_test(engine_store LINK engine_store env_sim sim_kit core_json)
