find_package(Threads REQUIRED)
tc_library(cluster_streams LINK tracing rpc daemon core_failover proto base Threads::Threads)
