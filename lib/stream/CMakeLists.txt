tc_library(stream LINK schema engine_archive engine_system core_stream proto base)
