tc_test(cli_region LINK status)
target_include_directories(test_cli_region PRIVATE ${PROJECT_SOURCE_DIR})
