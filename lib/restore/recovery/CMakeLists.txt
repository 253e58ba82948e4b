tc_library(recovery LINK admin restore_writer restore_copy restore_plan restore_points restore_torn scrub_lineage scrub_run engine_store
    engine_reference engine_archive engine_system identity_registry daemon daemon_archive env_posix schema proto base)
