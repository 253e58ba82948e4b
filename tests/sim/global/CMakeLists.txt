# The replication service of global tables over modeled clusters. It has its own copy of the service
# and of the rules, in which the mutants of mutants.txt can be enabled.
file(GLOB_RECURSE global_sources CONFIGURE_DEPENDS *.c ${PROJECT_SOURCE_DIR}/services/replicator/global/*.c
    ${PROJECT_SOURCE_DIR}/lib/core/global/*.c ${PROJECT_SOURCE_DIR}/lib/core/membership/*.c)
add_executable(tercet-sim-global ${global_sources})
target_compile_options(tercet-sim-global PRIVATE ${TC_WARNINGS})
target_compile_definitions(tercet-sim-global PRIVATE _GNU_SOURCE TC_MUTANTS)
target_link_libraries(tercet-sim-global PRIVATE sim_kit schema engine_system proto)
set_target_properties(tercet-sim-global PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR}/bin)

add_test(NAME sim_global COMMAND tercet-sim-global --seeds 30)
set_tests_properties(sim_global PROPERTIES LABELS sim TIMEOUT 300)
foreach(script replay slow-fill late-rows late-floor slow-clock fast-peer reused-version lost-rows
        test-copy all-restored last-copy lost-membership
        old-restore lost-removal lost-invitation unread-log busy-exchange equal-times long-absence late-expiry
        older-peer quick-restart)
    add_test(NAME sim_global_${script} COMMAND tercet-sim-global --scenario ${script} --seeds 3)
    set_tests_properties(sim_global_${script} PROPERTIES LABELS sim TIMEOUT 300)
endforeach()
