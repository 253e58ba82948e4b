tc_test(scrub_schedule LINK scrub_schedule)
