tc_test(engine_bundle LINK archiver_intake engine_archive env_sim core_paxos)
