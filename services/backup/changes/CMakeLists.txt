tc_library(backup_changes LINK restore_history scrub_run engine_archive engine_btree core_txn core_entry core_index crypto base)
target_include_directories(backup_changes PUBLIC ${PROJECT_SOURCE_DIR}/services)
