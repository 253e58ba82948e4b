tc_daemon(tercet-console LINK console_server daemon daemon_rpc)
