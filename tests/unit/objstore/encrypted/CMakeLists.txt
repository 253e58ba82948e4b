tc_test(objstore_encrypted LINK objstore_encrypted env_sim env_posix LABELS unit daemon)
