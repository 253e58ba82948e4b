tc_library(engine_reference LINK engine_rowset engine_btree core_entry core_index core_key core_paxos base)
