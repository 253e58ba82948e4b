tc_library(scrub_regions LINK engine_reference core_global core_key proto)
