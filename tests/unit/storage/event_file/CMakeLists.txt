tc_test(storage_event_file LINK daemon daemon_events engine_store LABELS daemon
    SOURCES ${PROJECT_SOURCE_DIR}/services/storage/event_file.c)
target_include_directories(test_storage_event_file PRIVATE ${PROJECT_SOURCE_DIR}/services/storage)
target_link_options(test_storage_event_file PRIVATE LINKER:--wrap=store_load_events)
