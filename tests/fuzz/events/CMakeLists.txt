tc_fuzz(events LINK daemon_events status)
target_sources(fuzz_events PRIVATE ${PROJECT_SOURCE_DIR}/cli/support/shareable.c)
target_include_directories(fuzz_events PRIVATE ${PROJECT_SOURCE_DIR})
