tc_test(env_space LINK env_posix)
target_link_options(test_env_space PRIVATE LINKER:--wrap=statvfs)
