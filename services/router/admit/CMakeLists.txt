find_package(Threads REQUIRED)
tc_library(router_admit LINK rpc daemon daemon_rpc core_bucket core_quota proto base Threads::Threads)
target_include_directories(router_admit PUBLIC ${PROJECT_SOURCE_DIR}/services)
