tc_test(scrubber_lineage LINK restore_plan scrub_lineage scrub_run env_sim)
