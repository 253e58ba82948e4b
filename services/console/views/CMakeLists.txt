tc_library(console_views LINK console_cache status admin catalog schema traffic iam emit daemon)
target_include_directories(console_views PUBLIC ${PROJECT_SOURCE_DIR}/services)
