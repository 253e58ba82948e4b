tc_daemon(tercet-archiver LINK archiver_intake objstore env_posix daemon daemon_archive daemon_root_key daemon_rpc rpc proto base)
target_include_directories(tercet-archiver PRIVATE ${PROJECT_SOURCE_DIR}/services)
