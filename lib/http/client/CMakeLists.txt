find_package(CURL REQUIRED)
tc_library(http_client LINK CURL::libcurl base)
