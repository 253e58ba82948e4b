tc_test(core_plan_usage LINK core_plan SOURCES ../plan_heal/cluster.c)
