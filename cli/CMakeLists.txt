tc_daemon(tercet LINK availability_tally daemon sigv4 curl m scrub_pass scrubber_moments engine_store engine_reference archiver_intake engine_archive engine_system env_posix schema catalog transfer core_reshape rpc proto base)
target_include_directories(tercet PRIVATE ${PROJECT_SOURCE_DIR}/services)
