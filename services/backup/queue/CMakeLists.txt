tc_library(backup_queue LINK core_plan base)
target_include_directories(backup_queue PUBLIC ${PROJECT_SOURCE_DIR}/services)
