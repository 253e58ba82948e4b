set(autoadmin ${PROJECT_SOURCE_DIR}/services/autoadmin)
tc_test(autoadmin_execute LINK engine_system env_posix proto base
    SOURCES ${autoadmin}/execute/shell_index.c)
