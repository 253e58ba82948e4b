tc_test(global_link LINK global_link)
