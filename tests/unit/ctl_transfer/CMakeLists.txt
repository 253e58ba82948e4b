set(ctl ${PROJECT_SOURCE_DIR}/cli)
tc_test(ctl_transfer LINK transfer SOURCES ${ctl}/export_state.c ${ctl}/import_state.c)
target_include_directories(test_ctl_transfer PRIVATE ${PROJECT_SOURCE_DIR})
