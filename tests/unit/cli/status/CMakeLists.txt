set(cli ${PROJECT_SOURCE_DIR}/cli)
tc_test(cli_status LINK proto base m SOURCES ${cli}/status/status_checks.c ${cli}/status/status_rules.c ${cli}/common/samples.c)
target_include_directories(test_cli_status PRIVATE ${PROJECT_SOURCE_DIR})
