tc_test(rpc LINK rpc LABELS daemon)
target_link_options(test_rpc PRIVATE LINKER:--wrap=getaddrinfo)
