tc_daemon(tercet-streams LINK stream catalog objstore env_posix daemon daemon_rpc rpc base)
