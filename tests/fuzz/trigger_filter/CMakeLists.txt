tc_fuzz(trigger_filter LINK trigger)
