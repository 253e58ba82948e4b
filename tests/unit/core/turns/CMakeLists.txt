tc_test(core_turns LINK core_turns)
