tc_test(archiver_shell LINK core_json engine_intake engine_archive env_sim env_posix daemon rpc proto base LABELS daemon
    SOURCES ${PROJECT_SOURCE_DIR}/services/archiver/shell_offers.c
        ${PROJECT_SOURCE_DIR}/services/archiver/shell_offers_late.c
        ${PROJECT_SOURCE_DIR}/services/archiver/shell_offers_deferred.c
        ${PROJECT_SOURCE_DIR}/services/archiver/shell_offers_status.c
        ${PROJECT_SOURCE_DIR}/services/archiver/shell_offers_wire.c)
