tc_test(core_plan_orphan LINK core_plan)
