tc_fuzz(position LINK core_index)
