tc_test(scrub_run LINK scrub_run env_sim)
