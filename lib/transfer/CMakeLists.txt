find_package(OpenSSL 3.0 REQUIRED)
find_package(ZLIB REQUIRED)
tc_library(transfer LINK engine_archive engine_btree core_json core_item core_key base OpenSSL::Crypto ZLIB::ZLIB zstd)
