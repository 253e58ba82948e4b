tc_test(availability LINK availability_archive env_sim)
