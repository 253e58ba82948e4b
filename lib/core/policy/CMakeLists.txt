tc_library(core_policy LINK core_json core_number base)
