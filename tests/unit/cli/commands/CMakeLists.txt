set(ctl ${PROJECT_SOURCE_DIR}/cli)
tc_test(ctl LINK base m SOURCES ${ctl}/layout.c ${ctl}/process.c ${ctl}/upgrade_watch.c ${ctl}/bench_keys.c ${ctl}/bench_plot.c)
target_include_directories(test_ctl PRIVATE ${PROJECT_SOURCE_DIR})
