tc_test(objstore_dir LINK objstore env_sim env_posix)
