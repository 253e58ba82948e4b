file(GLOB stream_sources CONFIGURE_DEPENDS ${PROJECT_SOURCE_DIR}/services/streams/serve/*.c)
get_target_property(stream_links streams_serve LINK_LIBRARIES)
tc_test(stream LINK ${stream_links} DEFS TC_MUTANTS SOURCES ${stream_sources})
