tc_test(core_plan_lost LINK core_plan base)
