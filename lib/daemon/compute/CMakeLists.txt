tc_library(daemon_compute LINK daemon core_turns base)
