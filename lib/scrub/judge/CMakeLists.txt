tc_library(scrub_judge LINK engine_btree base)
