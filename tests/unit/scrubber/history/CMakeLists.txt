set(fault ${PROJECT_SOURCE_DIR}/tests/unit/objstore/fault)
tc_test(restore_history LINK restore_history restore_copy recovery env_sim
    SOURCES ${fault}/store_fault.c)
target_link_options(test_restore_history PRIVATE LINKER:--wrap=objstore_access_failure
    LINKER:--wrap=objstore_met_foreign_key)
target_include_directories(test_restore_history PRIVATE ${fault})
