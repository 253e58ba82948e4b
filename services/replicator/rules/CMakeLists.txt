tc_library(replicator_rules LINK core_json proto base)
target_include_directories(replicator_rules PUBLIC ${PROJECT_SOURCE_DIR}/services)
