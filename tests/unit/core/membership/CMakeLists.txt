tc_test(membership LINK core_membership)
