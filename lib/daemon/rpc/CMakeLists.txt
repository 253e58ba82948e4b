tc_library(daemon_rpc LINK daemon rpc proto base)
