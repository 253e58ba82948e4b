tc_library(trigger LINK core_json core_membership core_number crypto proto base)
