set(ctl ${PROJECT_SOURCE_DIR}/cli)
tc_test(ctl_restore LINK scrub_pass engine_archive engine_reference engine_system core_entry core_key core_item env_sim SOURCES ${ctl}/../lib/recovery/restore_timeline.c ${ctl}/../lib/recovery/restore_time.c)
target_include_directories(test_ctl_restore PRIVATE ${PROJECT_SOURCE_DIR} ${PROJECT_SOURCE_DIR}/services)
