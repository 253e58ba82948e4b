tc_fuzz(session_token LINK identity_sts)
