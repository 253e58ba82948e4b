find_package(OpenSSL 3.0 REQUIRED)
find_package(Threads REQUIRED)
find_package(ZLIB REQUIRED)
tc_library(http_server LINK env_posix base OpenSSL::SSL Threads::Threads ZLIB::ZLIB)
