tc_library(status LINK admin catalog schema daemon rpc env_posix proto base m)
