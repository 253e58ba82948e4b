tc_library(scrub_lineage LINK scrub_run engine_reference engine_archive proto base)
