file(GLOB area_sources CONFIGURE_DEPENDS */*.c)
tc_library(router_exec SOURCES ${area_sources}
    LINK router_access router_api stream traffic route cluster_admit cluster_streams engine_system engine_vector schema env_posix core_partiql core_txn core_index core_expr core_key core_item core_plan proto base)
