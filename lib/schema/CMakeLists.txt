tc_library(schema LINK core_index core_key core_item core_plan proto base)
