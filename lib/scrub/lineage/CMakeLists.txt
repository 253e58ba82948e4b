tc_library(scrub_lineage LINK scrub_run engine_reference engine_archive core_index core_paxos proto base)
