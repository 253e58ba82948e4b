# Runs every daemon of this build under its sanitizer for a few seconds, with the canaries as the load.
add_test(NAME daemons COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/run.sh ${PROJECT_BINARY_DIR})
set_tests_properties(daemons PROPERTIES LABELS daemon TIMEOUT 240 RUN_SERIAL ON)
foreach(daemon storage memds gac router archiver scrubber backup streams trigger autoadmin canary)
    add_dependencies(daemon_tests tercet-${daemon})
endforeach()
add_dependencies(daemon_tests tercet)
