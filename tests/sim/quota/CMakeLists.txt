# Global admission control with up to 1,000 routers; once more with deliberate faults (mutants.txt).
file(GLOB quota_sources CONFIGURE_DEPENDS ${PROJECT_SOURCE_DIR}/lib/core/quota/*.c)
add_library(quota_mutants STATIC ${quota_sources})
target_compile_options(quota_mutants PRIVATE ${TC_WARNINGS})
target_compile_definitions(quota_mutants PUBLIC TC_MUTANTS)
target_link_libraries(quota_mutants PUBLIC core_bucket base)

add_library(sim_load STATIC load.c) # tests/sim/suite runs these rows, too
target_compile_options(sim_load PRIVATE ${TC_WARNINGS})
target_include_directories(sim_load PUBLIC ${PROJECT_SOURCE_DIR}/tests)
target_link_libraries(sim_load PUBLIC base m)

set(quota core_quota)
set(quota_mutant quota_mutants)
foreach(flavour "" "_mutant")
    set(target tercet-sim-quota${flavour})
    add_executable(${target} main.c)
    target_compile_options(${target} PRIVATE ${TC_WARNINGS})
    target_compile_definitions(${target} PRIVATE _GNU_SOURCE)
    target_link_libraries(${target} PRIVATE ${quota${flavour}} sim_load)
    set_target_properties(${target} PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR}/bin)
endforeach()

add_test(NAME sim_quota COMMAND tercet-sim-quota --seeds 1)
set_tests_properties(sim_quota PROPERTIES LABELS sim TIMEOUT 300)
