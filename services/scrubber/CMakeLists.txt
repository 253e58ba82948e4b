tc_daemon(tercet-scrubber LINK availability_archive backup_jobs restore_history restore_points scrub_run scrubber_retention schema env_posix catalog daemon daemon_rpc rpc proto base)
