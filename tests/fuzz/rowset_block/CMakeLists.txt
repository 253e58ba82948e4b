tc_fuzz(rowset_block LINK engine_rowset)
