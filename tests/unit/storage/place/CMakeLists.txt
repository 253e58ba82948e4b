tc_test(storage_place LINK daemon rpc proto base LABELS daemon
    SOURCES ${PROJECT_SOURCE_DIR}/services/storage/place.c)
target_include_directories(test_storage_place PRIVATE ${PROJECT_SOURCE_DIR}/services/storage)
target_compile_definitions(test_storage_place PRIVATE _GNU_SOURCE)
target_link_options(test_storage_place PRIVATE LINKER:--wrap=ioctl)
