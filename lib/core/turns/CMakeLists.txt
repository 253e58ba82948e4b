tc_library(core_turns LINK base)
