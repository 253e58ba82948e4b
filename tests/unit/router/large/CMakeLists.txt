tc_test(router_large LINK router_api)
target_link_options(test_router_large PRIVATE
    LINKER:--wrap=compute_pool_submit,--wrap=http_request_is_abandoned,--wrap=api_fail,--wrap=posix_mono_ns)
