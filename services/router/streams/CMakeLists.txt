find_package(Threads REQUIRED)
tc_library(router_streams LINK tracing rpc daemon core_failover proto base Threads::Threads)
target_include_directories(router_streams PUBLIC ${PROJECT_SOURCE_DIR}/services)
