tc_test(engine_bundle LINK engine_archive env_sim core_paxos TIMEOUT 300)
