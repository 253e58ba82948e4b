tc_test(engine_lsm_merge SOURCES ../btree/model.c ../lsm/harness.c LINK engine_lsm env_sim env_posix)
