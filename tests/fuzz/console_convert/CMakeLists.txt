tc_fuzz(console_convert LINK console_convert)
target_include_directories(fuzz_console_convert PRIVATE ${PROJECT_SOURCE_DIR}/services)
