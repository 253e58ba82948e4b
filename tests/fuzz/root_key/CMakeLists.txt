tc_fuzz(root_key LINK rootkey)
