tc_test(global_member LINK global)
