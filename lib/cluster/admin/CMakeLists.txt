tc_library(admin LINK catalog daemon rpc env_posix emit core_key proto base)
