# Runs autoadmin's rounds, the memds map and a router's cache against modeled storage nodes. The
# linker redirects autoadmin's calls to the network and the clock to this directory (--wrap).
file(GLOB scale_sources CONFIGURE_DEPENDS *.c ${PROJECT_SOURCE_DIR}/services/autoadmin/shell_*.c
    ${PROJECT_SOURCE_DIR}/services/autoadmin/*/*.c)
get_target_property(scale_links tercet-autoadmin LINK_LIBRARIES)
set(scale_wraps rpc_unary rpc_unary_wait catalog_read catalog_read_page catalog_get catalog_write
    catalog_delete catalog_move catalog_stores_find posix_mono_ns posix_wall_ms)
list(TRANSFORM scale_wraps PREPEND "LINKER:--wrap=")

add_executable(tercet-sim-scale ${scale_sources})
target_compile_options(tercet-sim-scale PRIVATE ${TC_WARNINGS})
target_compile_definitions(tercet-sim-scale PRIVATE _GNU_SOURCE)
target_link_options(tercet-sim-scale PRIVATE ${scale_wraps})
target_link_libraries(tercet-sim-scale PRIVATE ${scale_links} memds_map route)
set_target_properties(tercet-sim-scale PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR}/bin)

add_test(NAME sim_scale COMMAND tercet-sim-scale --stores 68 --groups 1500 --new-stores 6
    --new-partitions 200 --copy-ms 100)
set_tests_properties(sim_scale PROPERTIES LABELS sim TIMEOUT 300)

add_test(NAME sim_scale_leader_zone COMMAND tercet-sim-scale --stores 16 --groups 600 --new-stores 3
    --new-partitions 40 --copy-ms 100 --load 40 --leader-zone zone-a)
set_tests_properties(sim_scale_leader_zone PROPERTIES LABELS sim TIMEOUT 300)

# Copies take less time than freeing the space of the old replicas.
add_test(NAME sim_scale_skewed_fast COMMAND tercet-sim-scale --skewed --stores 24 --groups 1000
    --new-stores 4 --load 40 --copy-ms 100 --new-partitions 1)
set_tests_properties(sim_scale_skewed_fast PROPERTIES LABELS sim TIMEOUT 300)

add_test(NAME sim_scale_skewed_leader_zone COMMAND tercet-sim-scale --skewed --stores 24
    --groups 1000 --new-stores 4 --load 40 --copy-ms 100 --new-partitions 1 --leader-zone zone-a)
set_tests_properties(sim_scale_skewed_leader_zone PROPERTIES LABELS sim TIMEOUT 300)

# A load just below one step of the census is where the census and the reports differ most. Only
# some placements let that move leaderships back and forth.
foreach(seed RANGE 1 8)
    add_test(NAME sim_scale_loaded_${seed} COMMAND tercet-sim-scale --stores 16 --groups 200
        --new-stores 3 --new-partitions 40 --copy-ms 100 --load 19 --seed ${seed})
    set_tests_properties(sim_scale_loaded_${seed} PROPERTIES LABELS sim TIMEOUT 300)
endforeach()

foreach(seed RANGE 1 4)
    add_test(NAME sim_scale_skewed_${seed} COMMAND tercet-sim-scale --skewed --stores 24
        --groups 1000 --new-stores 4 --load 40 --seed ${seed})
    set_tests_properties(sim_scale_skewed_${seed} PROPERTIES LABELS sim TIMEOUT 300)
endforeach()
