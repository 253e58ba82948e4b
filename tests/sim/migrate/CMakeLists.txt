# The protocol of `tercet migrate` between two models of DynamoDB. The program has its own copy of
# lib/migrate, in which the mutants of mutants.txt can be enabled.
file(GLOB migrate_sources CONFIGURE_DEPENDS *.c ${PROJECT_SOURCE_DIR}/lib/migrate/*.c)
list(FILTER migrate_sources EXCLUDE REGEX "/definition[^/]*$")
add_executable(tercet-sim-migrate ${migrate_sources})
target_compile_options(tercet-sim-migrate PRIVATE ${TC_WARNINGS})
target_compile_definitions(tercet-sim-migrate PRIVATE _GNU_SOURCE TC_MUTANTS)
target_link_libraries(tercet-sim-migrate PRIVATE sim_kit trigger core_bucket core_json)
set_target_properties(tercet-sim-migrate PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR}/bin)

add_test(NAME sim_migrate COMMAND tercet-sim-migrate --seeds 40)
set_tests_properties(sim_migrate PROPERTIES LABELS sim TIMEOUT 300)
foreach(script old-stream long-absence lost-first-record unseen-shard late-parent late-child
        idle-rollover unread-child gap-in-last-pass gap-during-write late-and-slow late-after-gap)
    add_test(NAME sim_migrate_${script} COMMAND tercet-sim-migrate --scenario ${script} --seeds 3)
    set_tests_properties(sim_migrate_${script} PROPERTIES LABELS sim TIMEOUT 300)
endforeach()
