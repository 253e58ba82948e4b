find_package(OpenSSL 3.0 REQUIRED)
find_package(Threads REQUIRED)
tc_library(webid LINK core_json base http_client OpenSSL::SSL OpenSSL::Crypto Threads::Threads)
