tc_daemon(tercet-backup LINK jobs_runner daemon daemon_allocator daemon_archive daemon_root_key daemon_rpc rpc base)
