tc_library(availability_reporter LINK availability_tally daemon daemon_rpc rpc proto base)
