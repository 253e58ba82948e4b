tc_library(replicator_rules LINK core_json proto base)
