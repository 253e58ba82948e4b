tc_test(core_plan_lease LINK core_plan)
