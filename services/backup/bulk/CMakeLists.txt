tc_library(backup_bulk LINK admin_writer transfer schema core_expr core_json daemon daemon_rpc rpc proto base)
target_include_directories(backup_bulk PUBLIC ${PROJECT_SOURCE_DIR}/services)
