file(GLOB parts CONFIGURE_DEPENDS */*.c)
tc_library(engine_store SOURCES ${parts} LINK core_json proto engine_system engine_addrbook engine_lsm engine_vector engine_wal core_heal core_heat core_fair core_turns core_paxos core_support core_quorum
    engine_archive core_global core_stream core_expr core_txn core_index core_item core_key core_bucket core_disk core_clocks core_entry base)
