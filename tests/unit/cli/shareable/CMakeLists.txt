tc_test(cli_shareable LINK status SOURCES ${PROJECT_SOURCE_DIR}/cli/support/shareable.c)
target_include_directories(test_cli_shareable PRIVATE ${PROJECT_SOURCE_DIR})
