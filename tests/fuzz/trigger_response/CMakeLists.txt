tc_fuzz(trigger_response LINK trigger)
