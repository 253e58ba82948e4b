tc_daemon(tercet-streams LINK stream catalog objstore env_posix daemon daemon_archive daemon_root_key daemon_rpc rpc tracing base)
