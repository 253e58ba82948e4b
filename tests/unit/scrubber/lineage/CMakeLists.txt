tc_test(scrubber_lineage LINK restore_plan scrub_lineage scrub_pass env_sim)
