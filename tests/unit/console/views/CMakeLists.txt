tc_test(console_views LINK console_views)
target_link_options(test_console_views PRIVATE
    LINKER:--wrap=descriptor_read,--wrap=roster_call_role,--wrap=rpc_unary_wait,--wrap=posix_mono_ns)
