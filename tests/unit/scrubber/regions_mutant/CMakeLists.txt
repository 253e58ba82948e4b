# The files that contain mutants are compiled again here; the linker prefers them to the libraries'.
set(lib ${PROJECT_SOURCE_DIR}/lib)
tc_test(scrubber_regions_mutant LINK scrub_regions env_sim DEFS TC_MUTANTS
    SOURCES ${lib}/scrub/regions/compare.c ${lib}/core/global/rules.c ${PROJECT_SOURCE_DIR}/services/replicator/global/hold.c)
target_include_directories(test_scrubber_regions_mutant PRIVATE ${PROJECT_SOURCE_DIR}/tests/unit)
