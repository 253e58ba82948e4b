find_package(OpenSSL 3.0 REQUIRED)
tc_fuzz(region_file LINK proto base OpenSSL::Crypto)
target_sources(fuzz_region_file PRIVATE ${PROJECT_SOURCE_DIR}/lib/daemon/config/config_line.c
    ${PROJECT_SOURCE_DIR}/cli/region/region_file.c)
target_include_directories(fuzz_region_file PRIVATE ${PROJECT_SOURCE_DIR})
