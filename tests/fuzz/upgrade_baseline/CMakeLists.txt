tc_fuzz(upgrade_baseline LINK base)
target_sources(fuzz_upgrade_baseline PRIVATE ${PROJECT_SOURCE_DIR}/cli/upgrade/upgrade_watch.c)
target_include_directories(fuzz_upgrade_baseline PRIVATE ${PROJECT_SOURCE_DIR})
