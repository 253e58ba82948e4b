# The checkers of chaos histories must accept valid histories and reject invalid ones.
add_test(NAME chaos_check COMMAND python3 ${CMAKE_CURRENT_SOURCE_DIR}/test_check.py)
add_test(NAME chaos_check_regions COMMAND python3 ${CMAKE_CURRENT_SOURCE_DIR}/test_last_writer.py)
add_test(NAME chaos_check_replicas COMMAND python3 ${CMAKE_CURRENT_SOURCE_DIR}/test_replicas.py)
set_tests_properties(chaos_check chaos_check_regions chaos_check_replicas PROPERTIES LABELS model TIMEOUT 3600)
