tc_library(daemon_archive LINK objstore_encrypted objstore crypto env_posix daemon base)
