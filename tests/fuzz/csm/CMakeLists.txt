tc_fuzz(csm LINK availability_tally core_json)
target_sources(fuzz_csm PRIVATE ${PROJECT_SOURCE_DIR}/services/canary/csm.c)
