file(GLOB route_sources CONFIGURE_DEPENDS ${PROJECT_SOURCE_DIR}/lib/cluster/route/*.c)
get_target_property(route_links route LINK_LIBRARIES)
find_package(Threads REQUIRED)
tc_test(route_mutant LINK ${route_links} memds_map DEFS TC_MUTANTS
    SOURCES ${route_sources} ${PROJECT_SOURCE_DIR}/tests/unit/route/world.c)
target_include_directories(test_route_mutant PRIVATE ${PROJECT_SOURCE_DIR}/tests/unit/route)
