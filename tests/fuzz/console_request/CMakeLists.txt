tc_fuzz(console_request LINK console_guard console_assets iam)
