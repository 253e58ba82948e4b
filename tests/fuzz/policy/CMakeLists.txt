tc_fuzz(policy LINK core_policy)
