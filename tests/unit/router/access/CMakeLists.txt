tc_test(router_access LINK router_exec route)
target_link_options(test_router_access PRIVATE LINKER:--wrap=api_account)
