tc_test(router_search LINK router_exec)
target_link_options(test_router_search PRIVATE
    LINKER:--wrap=exec__route_call,--wrap=exec__search_respond,--wrap=http_response_reserve
    LINKER:--wrap=route_partition_end,--wrap=route_wrote_recently)
