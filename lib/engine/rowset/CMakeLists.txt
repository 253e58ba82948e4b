tc_library(engine_rowset LINK core_index core_key crypto base)
