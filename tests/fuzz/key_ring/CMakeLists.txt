tc_fuzz(key_ring LINK crypto)
