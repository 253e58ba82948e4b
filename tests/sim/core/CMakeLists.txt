# The production Paxos core, built with its mutants (base/mutant.h). It is never installed.
file(GLOB_RECURSE paxos_sources CONFIGURE_DEPENDS ${PROJECT_SOURCE_DIR}/lib/core/paxos/*.c)
add_library(core_paxos_mutants STATIC ${paxos_sources})
target_compile_options(core_paxos_mutants PRIVATE ${TC_WARNINGS})
target_compile_definitions(core_paxos_mutants PUBLIC TC_MUTANTS)
target_link_libraries(core_paxos_mutants PUBLIC core_support core_quorum base)

tc_library(sim_core LINK sim_kit core_paxos_mutants)
