tc_library(console_cache LINK base pthread)
