tc_test(objstore_s3_client LINK objstore env_sim env_posix LABELS unit daemon)
