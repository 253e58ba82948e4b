tc_fuzz(index LINK core_global core_stream core_index)
