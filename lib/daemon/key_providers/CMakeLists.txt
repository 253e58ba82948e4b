tc_library(rootkey LINK crypto objstore sigv4 env_posix core_json base http_client)
