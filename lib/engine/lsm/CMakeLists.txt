tc_library(engine_lsm LINK engine_btree crypto base)
