tc_library(scrubber_moments LINK engine_archive base)
