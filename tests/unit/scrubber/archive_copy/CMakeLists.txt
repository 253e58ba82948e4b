set(fault ${PROJECT_SOURCE_DIR}/tests/unit/objstore/fault)
tc_test(scrubber_archive_copy LINK restore_copy objstore_encrypted env_sim
    SOURCES ${fault}/store_fault.c)
target_include_directories(test_scrubber_archive_copy PRIVATE ${fault})
