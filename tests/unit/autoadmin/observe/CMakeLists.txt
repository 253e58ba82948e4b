set(autoadmin ${PROJECT_SOURCE_DIR}/services/autoadmin)
tc_test(autoadmin_observe LINK core_heal core_plan engine_system proto base
    SOURCES ${autoadmin}/observe/shell_observe_nodes.c)
target_include_directories(test_autoadmin_observe PRIVATE ${autoadmin}/observe)
