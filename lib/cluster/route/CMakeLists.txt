find_package(Threads REQUIRED)
tc_library(route LINK tracing rpc daemon daemon_compute daemon_rpc schema engine_system core_clocks core_json core_key core_item proto base Threads::Threads)
