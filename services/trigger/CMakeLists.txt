tc_daemon(tercet-trigger LINK trigger apiclient catalog schema daemon daemon_rpc
    daemon_root_key identity_admin objstore sigv4 http_client rdkafka base)
