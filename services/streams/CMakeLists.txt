tc_daemon(tercet-streams LINK streams_serve catalog objstore env_posix daemon daemon_allocator daemon_archive daemon_root_key daemon_rpc rpc tracing base)
