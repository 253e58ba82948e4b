tc_library(daemon_rpc LINK daemon daemon_events rpc proto base)
