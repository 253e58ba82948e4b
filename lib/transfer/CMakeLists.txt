find_package(OpenSSL 3.0 REQUIRED)
find_package(ZLIB REQUIRED)
# io/ reads and writes bytes, and format/ and ion/ convert between bytes and items. The files in this
# directory combine them into imports and exports.
file(GLOB transfer_sources CONFIGURE_DEPENDS io/*.c format/*.c ion/*.c)
tc_library(transfer SOURCES ${transfer_sources}
    LINK engine_archive engine_btree engine_rowset core_expr core_json core_item core_key base OpenSSL::Crypto ZLIB::ZLIB zstd)
