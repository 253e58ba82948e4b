tc_library(scrub_schedule LINK base)
