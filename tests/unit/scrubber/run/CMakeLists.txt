tc_test(scrub_run LINK scrub_pass env_sim)
