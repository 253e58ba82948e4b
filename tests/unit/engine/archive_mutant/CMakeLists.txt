file(GLOB intake CONFIGURE_DEPENDS ${PROJECT_SOURCE_DIR}/lib/engine/intake/*.c)
tc_test(engine_archive_mutant LINK scrub_run engine_intake engine_archive env_sim core_paxos DEFS TC_MUTANTS SOURCES ${intake})
