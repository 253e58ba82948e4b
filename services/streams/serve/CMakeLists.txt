tc_library(streams_serve LINK stream schema engine_archive engine_system core_stream proto base)
