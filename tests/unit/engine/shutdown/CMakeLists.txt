set(store_tests ${PROJECT_SOURCE_DIR}/tests/unit/engine/store)
tc_test(engine_shutdown LINK engine_store env_sim sim_kit core_json
    SOURCES ${store_tests}/cluster.c ${store_tests}/cluster_client.c)
target_include_directories(test_engine_shutdown PRIVATE ${store_tests})
