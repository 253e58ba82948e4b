tc_test(core_plan_halt LINK core_plan)
