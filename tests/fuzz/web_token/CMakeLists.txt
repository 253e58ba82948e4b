tc_fuzz(web_token LINK webid)
