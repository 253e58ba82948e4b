tc_test(scrub_judge LINK scrub_judge)
