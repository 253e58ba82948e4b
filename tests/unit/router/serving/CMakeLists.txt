tc_test(router_serving LINK route daemon rpc proto base
    SOURCES ${PROJECT_SOURCE_DIR}/services/router/shell_serving.c)
target_link_options(test_router_serving PRIVATE
    LINKER:--wrap=daemon_now_ns,--wrap=daemon_worker_start
    LINKER:--wrap=route_ready,--wrap=route_served_ns,--wrap=route_wall_ms)
