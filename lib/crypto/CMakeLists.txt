find_package(OpenSSL 3.0 REQUIRED)
find_package(Threads REQUIRED)
tc_library(crypto LINK base OpenSSL::Crypto Threads::Threads)
set_target_properties(crypto PROPERTIES OUTPUT_NAME tercet_crypto) # libcrypto is OpenSSL's
