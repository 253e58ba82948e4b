tc_test(scrubber_archive_copy LINK restore_copy env_sim)
