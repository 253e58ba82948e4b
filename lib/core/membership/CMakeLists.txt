tc_library(core_membership LINK base)
