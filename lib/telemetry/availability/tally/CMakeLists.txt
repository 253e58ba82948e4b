tc_library(availability_tally LINK proto base)
