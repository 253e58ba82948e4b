tc_fuzz(archive_positions LINK engine_archive)
