tc_test(console_guard LINK console_guard console_assets)
