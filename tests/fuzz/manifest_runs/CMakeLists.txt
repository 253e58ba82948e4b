tc_fuzz(manifest_runs LINK engine_archive)
