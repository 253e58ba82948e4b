tc_fuzz(availability LINK availability_tally)
