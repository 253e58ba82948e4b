find_package(CURL REQUIRED)
tc_library(apiclient LINK sigv4 core_json env_posix CURL::libcurl base)
