tc_test(engine_bundle LINK engine_intake engine_archive env_sim core_paxos)
