tc_fuzz(global_settings LINK schema)
