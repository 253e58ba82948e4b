tc_fuzz(api_decode LINK router_exec)
