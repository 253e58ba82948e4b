tc_library(global_link LINK schema core_global core_key core_item core_number proto base)
