set(store_tests ${PROJECT_SOURCE_DIR}/tests/unit/engine/store)
tc_fuzz(store_request LINK engine_store env_sim cmocka)
target_sources(fuzz_store_request PRIVATE group_request.c ${store_tests}/cluster.c ${store_tests}/cluster_client.c)
target_include_directories(fuzz_store_request PRIVATE ${store_tests})
