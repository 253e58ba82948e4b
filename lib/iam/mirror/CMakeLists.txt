tc_library(identity_mirror LINK proto base)
