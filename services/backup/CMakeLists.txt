tc_daemon(tercet-backup LINK backup_jobs daemon daemon_archive daemon_root_key daemon_rpc rpc base)
