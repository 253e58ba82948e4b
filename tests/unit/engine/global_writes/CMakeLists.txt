set(store_tests ${PROJECT_SOURCE_DIR}/tests/unit/engine/store)
set(txn_tests ${PROJECT_SOURCE_DIR}/tests/unit/engine/txn_mutant)
tc_test(engine_global_writes LINK engine_store engine_reference env_sim sim_kit core_json
    SOURCES ${store_tests}/cluster.c ${store_tests}/cluster_client.c ${store_tests}/index_fixture.c
    ${txn_tests}/coordinator.c)
target_include_directories(test_engine_global_writes PRIVATE ${store_tests} ${txn_tests})
