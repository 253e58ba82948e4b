tc_fuzz(region_forward LINK replicator_rules)
