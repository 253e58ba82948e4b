tc_test(archiver_intake LINK archiver_intake core_paxos env_sim)
