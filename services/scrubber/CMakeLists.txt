tc_daemon(tercet-scrubber LINK availability_archive backup_jobs restore_past scrubber_moments scrub_pass scrubber_wants schema env_posix catalog daemon daemon_rpc rpc proto base)
