tc_test(trigger_delivery LINK trigger DEFS TC_MUTANTS
    SOURCES ${PROJECT_SOURCE_DIR}/lib/stream/trigger/plan.c ${PROJECT_SOURCE_DIR}/lib/stream/trigger/task.c)
