tc_library(console_server LINK console_assets console_cache console_convert console_guard console_views
    apiclient router_api)
target_include_directories(console_server PUBLIC ${PROJECT_SOURCE_DIR}/services)
