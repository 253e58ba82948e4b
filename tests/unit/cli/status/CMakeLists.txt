set(ctl ${PROJECT_SOURCE_DIR}/cli)
tc_test(ctl_status LINK proto base m SOURCES ${ctl}/status_checks.c ${ctl}/status_rules.c ${ctl}/common/samples.c)
target_include_directories(test_ctl_status PRIVATE ${PROJECT_SOURCE_DIR})
