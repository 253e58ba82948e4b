find_package(OpenSSL 3.0 REQUIRED)
tc_library(sigv4 LINK base OpenSSL::Crypto)
