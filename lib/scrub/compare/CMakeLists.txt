tc_library(scrub_compare LINK engine_btree base)
