tc_library(daemon_events LINK env_posix proto base pthread)
