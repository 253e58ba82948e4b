tc_library(jobs_changes LINK restore_history scrub_run engine_archive engine_btree core_txn core_entry core_index crypto base)
