# The files that contain mutants are compiled again here; the linker prefers them to the libraries'.
set(scrub ${PROJECT_SOURCE_DIR}/lib/scrub)
tc_test(scrubber_regression_mutant LINK scrub_lineage scrub_run env_sim DEFS TC_MUTANTS
    SOURCES ../run/cluster.c ../lineage/family.c ${scrub}/run/archive.c ${scrub}/run/group.c
        ${scrub}/run/snapshot.c ${scrub}/lineage/lineage_groups.c)
target_include_directories(test_scrubber_regression_mutant PRIVATE ${PROJECT_SOURCE_DIR}/tests/unit)
