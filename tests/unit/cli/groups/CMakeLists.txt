tc_test(ctl_groups LINK proto base SOURCES ${PROJECT_SOURCE_DIR}/lib/admin/groups.c)
target_include_directories(test_ctl_groups PRIVATE ${PROJECT_SOURCE_DIR})
