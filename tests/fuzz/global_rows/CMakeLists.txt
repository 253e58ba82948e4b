tc_fuzz(global_rows LINK global_link)
