file(GLOB area_sources CONFIGURE_DEPENDS */*.c)
find_package(ZLIB REQUIRED)
tc_library(router_api SOURCES ${area_sources}
    LINK http_server env_posix engine_system schema core_expr core_json core_item core_number sigv4 base ZLIB::ZLIB)
# An operation may define its shape, check and permissions beside its executor, so router_api,
# router_access and router_exec refer to each other, and the linker must scan them repeatedly.
target_link_libraries(router_api INTERFACE router_exec)
set_target_properties(router_api PROPERTIES LINK_INTERFACE_MULTIPLICITY 3)
