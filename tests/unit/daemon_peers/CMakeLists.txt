tc_test(daemon_peers LINK daemon_rpc LABELS daemon)
target_link_options(test_daemon_peers PRIVATE LINKER:--wrap=getaddrinfo LINKER:--wrap=freeaddrinfo)
