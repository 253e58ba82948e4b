tc_test(trigger_messages LINK trigger)
