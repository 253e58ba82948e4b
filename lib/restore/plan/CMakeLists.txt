tc_library(restore_plan LINK scrub_lineage scrub_pass engine_archive proto base)
