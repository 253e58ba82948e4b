tc_test(core_failover LINK core_failover base)
