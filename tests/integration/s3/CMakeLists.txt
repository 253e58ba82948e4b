# Run by run.sh against a real server, not by ctest.
add_executable(test_objstore_s3 test_s3.c
    ${PROJECT_SOURCE_DIR}/tests/unit/objstore/dir/check_store.c)
target_compile_options(test_objstore_s3 PRIVATE ${TC_WARNINGS} -Wno-missing-prototypes)
target_compile_definitions(test_objstore_s3 PRIVATE _GNU_SOURCE)
target_include_directories(test_objstore_s3 PRIVATE
    ${PROJECT_SOURCE_DIR}/tests/unit/objstore/dir)
target_link_libraries(test_objstore_s3 PRIVATE objstore_encrypted objstore env_posix cmocka)
