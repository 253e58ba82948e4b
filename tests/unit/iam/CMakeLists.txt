tc_test(iam LINK iam identity_admin identity_sts)
target_link_options(test_iam PRIVATE LINKER:--wrap=catalog_read_between,--wrap=catalog_write)
