tc_library(catalog LINK rpc env_posix engine_addrbook engine_system core_reshape core_item proto base)
