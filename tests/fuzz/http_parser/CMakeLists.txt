tc_fuzz(http_parser LINK http_server)
