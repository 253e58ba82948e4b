tc_library(memds_map LINK core_perkle proto base)
