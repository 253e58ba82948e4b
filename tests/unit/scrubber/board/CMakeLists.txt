tc_test(scrubber_board LINK core_json scrub_run daemon daemon_rpc rpc LABELS unit daemon
    SOURCES ${PROJECT_SOURCE_DIR}/services/scrubber/shell_board.c
        ${PROJECT_SOURCE_DIR}/services/scrubber/shell_board_json.c
        ${PROJECT_SOURCE_DIR}/services/scrubber/shell_progress.c)
