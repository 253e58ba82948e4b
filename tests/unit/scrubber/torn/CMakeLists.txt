tc_test(scrubber_torn LINK restore_torn)
