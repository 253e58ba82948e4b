file(GLOB jobs CONFIGURE_DEPENDS ../backup/jobs/*.c)
tc_daemon(tercet-scrubber SOURCES ${jobs} LINK backup_changes restore_past scrubber_moments scrub_pass scrubber_wants core_plan transfer schema env_posix catalog daemon daemon_rpc rpc proto base)
