tc_library(apiclient LINK sigv4 core_json env_posix http_client base)
