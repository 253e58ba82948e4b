tc_library(backup_jobs LINK backup_queue backup_bulk backup_changes backup_schedule restore_copy restore_history scrub_run core_plan core_json transfer schema env_posix catalog daemon daemon_archive daemon_rpc rpc proto base)
target_include_directories(backup_jobs PUBLIC ${PROJECT_SOURCE_DIR}/services)
