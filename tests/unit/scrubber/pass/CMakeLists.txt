tc_test(scrub_pass LINK scrub_pass env_sim)
