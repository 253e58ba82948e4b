tc_library(traffic LINK proto base)
