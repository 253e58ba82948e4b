tc_daemon(tercet-storage LINK daemon daemon_allocator daemon_rpc daemon_root_key rpc route tracing engine_store core_failover env_posix proto base)
