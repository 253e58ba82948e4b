tc_library(core_stream LINK core_index core_entry core_item core_key base)
