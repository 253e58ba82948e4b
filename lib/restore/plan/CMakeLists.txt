tc_library(restore_plan LINK scrub_lineage scrub_run engine_archive proto base)
