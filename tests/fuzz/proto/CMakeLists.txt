tc_fuzz(proto LINK proto)
