tc_library(core_global LINK core_index base)
