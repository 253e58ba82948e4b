tc_library(recovery LINK admin scrubber_moments scrub_pass engine_store engine_reference
    engine_archive engine_system daemon env_posix schema proto base)
