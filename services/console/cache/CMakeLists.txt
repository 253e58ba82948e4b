tc_library(console_cache LINK base pthread)
target_include_directories(console_cache PUBLIC ${PROJECT_SOURCE_DIR}/services)
