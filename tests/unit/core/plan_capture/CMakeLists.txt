tc_test(core_plan_capture LINK core_plan base)
