tc_test(replicator LINK replicator_rules)
