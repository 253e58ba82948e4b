set(ctl ${PROJECT_SOURCE_DIR}/cli)
tc_test(ctl_transfer LINK transfer SOURCES ${ctl}/transfer/export_state.c ${ctl}/transfer/import_state.c)
target_include_directories(test_ctl_transfer PRIVATE ${PROJECT_SOURCE_DIR})
