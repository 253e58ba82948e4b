tc_test(deployment LINK status)
