set(bundle_tests ${PROJECT_SOURCE_DIR}/tests/unit/engine/bundle)
tc_test(engine_archive_sealed LINK engine_intake engine_archive core_paxos SOURCES ${bundle_tests}/count.c)
target_include_directories(test_engine_archive_sealed PRIVATE ${bundle_tests})
