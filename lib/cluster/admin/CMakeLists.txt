tc_library(admin LINK catalog daemon rpc engine_system env_posix emit core_key proto base)
