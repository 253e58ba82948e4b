set(autoadmin ${PROJECT_SOURCE_DIR}/services/autoadmin)
tc_test(autoadmin_publish LINK daemon_events env_posix proto base
    SOURCES ${autoadmin}/publish/shell_directory.c)
