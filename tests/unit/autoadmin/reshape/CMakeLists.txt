set(autoadmin ${PROJECT_SOURCE_DIR}/services/autoadmin)
tc_test(autoadmin_reshape LINK core_reshape engine_system env_posix proto base
    SOURCES ${autoadmin}/reshape/shell_orders_observe.c)
