tc_library(engine_vector LINK proto core_key core_expr core_index core_item core_number base m)
# At -O2, GCC does not vectorize loops whose length is unknown.
target_compile_options(engine_vector PRIVATE -fno-math-errno $<$<CONFIG:Release>:-O3>)
