tc_library(identity_sts LINK iam core_json crypto base)
