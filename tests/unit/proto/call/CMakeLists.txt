tc_test(proto_call LINK proto base)
