tc_daemon(tercet-archiver LINK core_json engine_intake objstore env_posix daemon daemon_archive daemon_root_key daemon_rpc rpc proto base)
