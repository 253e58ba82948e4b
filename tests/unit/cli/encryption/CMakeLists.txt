tc_test(cli_encryption LINK proto base SOURCES ${PROJECT_SOURCE_DIR}/cli/encryption/state.c)
target_include_directories(test_cli_encryption PRIVATE ${PROJECT_SOURCE_DIR})
