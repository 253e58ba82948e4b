tc_test(daemon_exchange LINK daemon_rpc LABELS daemon)
target_link_options(test_daemon_exchange PRIVATE LINKER:--wrap=rpc_unary,--wrap=rpc_unary_connected)
