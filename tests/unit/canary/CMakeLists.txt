set(canary ${PROJECT_SOURCE_DIR}/services/canary)
tc_test(canary LINK availability_reporter daemon apiclient core_json sigv4 http_client microhttpd
    SOURCES ${canary}/csm.c ${canary}/pace.c ${canary}/shell_probe.c ${canary}/shell_request.c LABELS daemon)
target_include_directories(test_canary PRIVATE ${canary})
