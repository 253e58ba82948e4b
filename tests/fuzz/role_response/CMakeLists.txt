tc_fuzz(role_response LINK objstore)
