tc_library(admin LINK catalog daemon rpc env_posix proto base)
