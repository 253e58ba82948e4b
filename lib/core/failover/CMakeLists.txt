tc_library(core_failover LINK base)
