tc_fuzz(store_history LINK engine_store)
