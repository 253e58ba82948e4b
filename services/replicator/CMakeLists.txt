tc_daemon(tercet-replicator LINK replicator_rules global route cluster_admit cluster_streams catalog
    tracing rootkey apiclient env_posix daemon daemon_rpc rpc base http_client)
