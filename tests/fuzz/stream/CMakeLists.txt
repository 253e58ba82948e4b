tc_fuzz(stream LINK stream)
