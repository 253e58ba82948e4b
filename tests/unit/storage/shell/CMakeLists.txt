tc_test(storage_shell LINK route daemon rpc proto base LABELS daemon
    SOURCES ${PROJECT_SOURCE_DIR}/services/storage/shell_index.c
    ${PROJECT_SOURCE_DIR}/services/storage/shell_rights.c)
target_include_directories(test_storage_shell PRIVATE ${PROJECT_SOURCE_DIR}/services/storage)
