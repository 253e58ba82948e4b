tc_library(status LINK admin catalog emit schema daemon daemon_rpc rpc env_posix proto base m)
