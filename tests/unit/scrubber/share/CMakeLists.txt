tc_test(scrub_share LINK scrub_share)
