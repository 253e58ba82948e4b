find_package(CURL REQUIRED)
find_package(OpenSSL 3.0 REQUIRED)
find_package(Threads REQUIRED)
tc_library(webid LINK core_json base CURL::libcurl OpenSSL::SSL OpenSSL::Crypto Threads::Threads)
