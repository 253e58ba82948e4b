tc_daemon(tercet-backup LINK backup_jobs daemon daemon_rpc rpc base)
