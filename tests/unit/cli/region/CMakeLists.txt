tc_test(cli_region LINK admin schema proto base m SOURCES ${PROJECT_SOURCE_DIR}/cli/region/region_health.c)
target_include_directories(test_cli_region PRIVATE ${PROJECT_SOURCE_DIR})
