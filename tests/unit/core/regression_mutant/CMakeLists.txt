# The files that contain mutants are compiled again here; the linker prefers them to the libraries'.
set(paxos_tests ${PROJECT_SOURCE_DIR}/tests/unit/core/paxos)
tc_test(core_regression_mutant LINK core_paxos_mutants core_heal core_txn
    SOURCES ${paxos_tests}/replica.c ${PROJECT_SOURCE_DIR}/lib/core/heal/heal.c
        ${PROJECT_SOURCE_DIR}/lib/core/txn/coordinator.c)
target_include_directories(test_core_regression_mutant PRIVATE ${paxos_tests}
    ${PROJECT_SOURCE_DIR}/tests/unit)
