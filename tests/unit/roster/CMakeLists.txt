tc_test(roster LINK status)
target_link_options(test_roster PRIVATE LINKER:--wrap=catalog_fan LINKER:--wrap=rpc_unary_connected)
