tc_daemon(tercet-memds LINK core_json identity_mirror memds_map tracing daemon daemon_rpc rpc env_posix engine_addrbook core_clocks core_perkle proto base)
