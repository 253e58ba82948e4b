tc_test(core_plan_large LINK core_plan base)
