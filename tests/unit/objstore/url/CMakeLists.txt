tc_test(objstore_url LINK objstore env_sim)
