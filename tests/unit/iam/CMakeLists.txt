tc_test(iam LINK iam)
