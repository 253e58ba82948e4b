tc_library(restore_torn LINK scrub_lineage engine_reference core_txn core_index core_entry core_key proto base)
