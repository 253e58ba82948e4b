tc_library(scrub_lineage LINK scrub_pass engine_reference engine_archive proto base)
