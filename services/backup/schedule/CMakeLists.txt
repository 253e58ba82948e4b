tc_library(backup_schedule LINK schema proto base)
target_include_directories(backup_schedule PUBLIC ${PROJECT_SOURCE_DIR}/services)
