tc_fuzz(config LINK base m)
target_sources(fuzz_config PRIVATE ${PROJECT_SOURCE_DIR}/lib/daemon/config/config_line.c ${PROJECT_SOURCE_DIR}/cli/setup/balancer.c
    ${PROJECT_SOURCE_DIR}/cli/common/config_text.c ${PROJECT_SOURCE_DIR}/lib/cluster/status/samples.c ${PROJECT_SOURCE_DIR}/lib/cluster/status/listing.c)
target_include_directories(fuzz_config PRIVATE ${PROJECT_SOURCE_DIR})
