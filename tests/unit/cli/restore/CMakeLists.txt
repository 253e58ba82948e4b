set(fault ${PROJECT_SOURCE_DIR}/tests/unit/objstore/fault)
tc_test(cli_restore LINK recovery engine_intake core_entry core_key core_item env_sim
    SOURCES ${PROJECT_SOURCE_DIR}/cli/recovery/restore_intake.c ${fault}/store_fault.c)
target_include_directories(test_cli_restore PRIVATE ${PROJECT_SOURCE_DIR} ${fault})
