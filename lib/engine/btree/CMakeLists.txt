tc_library(engine_btree LINK crypto base)
