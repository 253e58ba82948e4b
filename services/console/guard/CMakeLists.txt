tc_library(console_guard LINK router_http crypto core_json proto base)
target_include_directories(console_guard PUBLIC ${PROJECT_SOURCE_DIR}/services)
