tc_fuzz(index LINK core_stream core_index)
