tc_test(cli_scrub LINK status SOURCES ${PROJECT_SOURCE_DIR}/cli/archive/scrub_report.c)
target_include_directories(test_cli_scrub PRIVATE ${PROJECT_SOURCE_DIR})
