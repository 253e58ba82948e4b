tc_test(proto_bytes LINK proto base)
