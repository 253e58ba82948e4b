file(GLOB intake CONFIGURE_DEPENDS ${PROJECT_SOURCE_DIR}/lib/engine/archive/intake*.c)
tc_test(engine_archive_mutant LINK scrub_pass engine_archive env_sim core_paxos DEFS TC_MUTANTS SOURCES ${intake})
