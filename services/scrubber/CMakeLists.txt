tc_daemon(tercet-scrubber LINK availability_archive backup_jobs restore_history scrubber_moments scrub_pass scrubber_retention schema env_posix catalog daemon daemon_rpc rpc proto base)
