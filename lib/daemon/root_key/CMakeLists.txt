tc_library(daemon_root_key LINK daemon rootkey objstore)
