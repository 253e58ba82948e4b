tc_test(scrub_compare LINK scrub_compare)
