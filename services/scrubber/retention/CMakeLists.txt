tc_library(scrubber_retention LINK engine_system schema proto base)
