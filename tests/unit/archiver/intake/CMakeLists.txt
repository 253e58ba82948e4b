tc_test(archiver_intake LINK engine_intake core_paxos env_sim)
