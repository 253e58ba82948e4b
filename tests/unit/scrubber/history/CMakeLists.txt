set(fault ${PROJECT_SOURCE_DIR}/tests/unit/objstore/fault)
tc_test(restore_history LINK restore_history env_sim
    SOURCES ${fault}/store_fault.c)
target_include_directories(test_restore_history PRIVATE ${fault})
