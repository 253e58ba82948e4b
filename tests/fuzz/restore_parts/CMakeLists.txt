tc_fuzz(restore_parts LINK recovery)
