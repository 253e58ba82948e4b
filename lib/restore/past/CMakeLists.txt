tc_library(restore_past LINK scrub_pass engine_reference engine_archive engine_system core_txn core_index core_key proto base)
