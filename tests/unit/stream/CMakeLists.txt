file(GLOB stream_sources CONFIGURE_DEPENDS ${PROJECT_SOURCE_DIR}/lib/stream/*.c)
get_target_property(stream_links stream LINK_LIBRARIES)
tc_test(stream LINK ${stream_links} DEFS TC_MUTANTS SOURCES ${stream_sources})
