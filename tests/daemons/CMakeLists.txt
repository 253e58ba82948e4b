# Runs every daemon of this build under its sanitizer for a few seconds.
add_test(NAME daemons COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/run.sh ${PROJECT_BINARY_DIR})
add_test(NAME daemons_regions COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/regions.sh ${PROJECT_BINARY_DIR})
set_tests_properties(daemons daemons_regions PROPERTIES LABELS daemon TIMEOUT 240 RUN_SERIAL ON)
foreach(daemon storage memds gac router archiver scrubber backup streams trigger replicator console autoadmin canary)
    add_dependencies(daemon_tests tercet-${daemon})
endforeach()
add_dependencies(daemon_tests tercet)
