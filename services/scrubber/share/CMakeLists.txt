tc_library(scrub_share LINK base)
