tc_library(stream LINK core_stream proto base)
