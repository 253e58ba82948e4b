tc_fuzz(console_convert LINK console_convert)
