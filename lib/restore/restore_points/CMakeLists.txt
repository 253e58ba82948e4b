tc_library(restore_points LINK engine_archive base)
