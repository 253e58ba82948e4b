tc_library(tracing LINK proto base)
