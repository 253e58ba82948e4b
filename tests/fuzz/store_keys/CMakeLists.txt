tc_fuzz(store_keys LINK engine_store)
