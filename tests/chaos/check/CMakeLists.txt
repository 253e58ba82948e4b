# The checkers of chaos histories must accept valid histories and reject invalid ones.
add_test(NAME chaos_check COMMAND python3 ${CMAKE_CURRENT_SOURCE_DIR}/test_check.py)
set_tests_properties(chaos_check PROPERTIES LABELS model TIMEOUT 3600)
