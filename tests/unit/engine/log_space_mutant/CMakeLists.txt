set(store_tests ${PROJECT_SOURCE_DIR}/tests/unit/engine/store)
set(wal_tests ${PROJECT_SOURCE_DIR}/tests/unit/engine/wal)
tc_test(engine_log_space_mutant LINK engine_mutants env_sim sim_kit core_json
    SOURCES ${store_tests}/cluster.c ${store_tests}/cluster_client.c ${wal_tests}/rig.c
            ${wal_tests}/model.c)
target_include_directories(test_engine_log_space_mutant PRIVATE ${store_tests} ${wal_tests})
