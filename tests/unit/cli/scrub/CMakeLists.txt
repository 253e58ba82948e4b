tc_test(ctl_scrub LINK proto base SOURCES ${PROJECT_SOURCE_DIR}/cli/archive/scrub_report.c)
target_include_directories(test_ctl_scrub PRIVATE ${PROJECT_SOURCE_DIR})
