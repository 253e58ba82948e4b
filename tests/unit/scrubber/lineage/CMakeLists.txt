tc_test(scrubber_lineage LINK scrub_pass env_sim)
