tc_daemon(policy-decide DEVELOPERS LINK core_policy)
