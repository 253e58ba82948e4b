tc_library(identity_registry LINK engine_system crypto proto base)
