tc_library(engine_wal LINK crypto base)
