file(GLOB area_sources CONFIGURE_DEPENDS */*.c)
tc_library(router_api SOURCES ${area_sources}
    LINK http_server daemon_compute env_posix engine_system schema core_expr core_index core_json core_item core_number sigv4 base deflate m)
