file(GLOB lsm_sources CONFIGURE_DEPENDS ${PROJECT_SOURCE_DIR}/lib/engine/lsm/*.c)
tc_test(engine_lsm SOURCES ../btree/model.c ${lsm_sources} DEFS TC_MUTANTS
    LINK engine_btree env_sim env_posix pthread LABELS unit daemon)
