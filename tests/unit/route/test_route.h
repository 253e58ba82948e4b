/* Route tests in other files, which main in test_cache.c runs. */
#ifndef TC_TESTS_ROUTE_H
#define TC_TESTS_ROUTE_H

/* test_stop.c */
void calls_while_route_stops(void **state);
/* test_clock.c */
void a_slow_response_does_not_set_the_time_back(void **state);
/* test_recent.c */
void own_writes_are_remembered_briefly(void **state);
/* test_deleted.c */
void only_readable_records_confirm_a_deletion(void **state);
/* test_index.c */
void rows_that_span_partitions_fail_with_emoved(void **state);
void partition_end_is_reported(void **state);
/* test_peers.c */
void a_heavy_table_fails_over_to_the_first_connection(void **state);
/* test_lookup.c */
void memds_load_is_the_same_for_cold_caches(void **state);
void one_response_releases_all_its_waiters(void **state);
void lookups_are_encoded_as_protobuf(void **state);

#endif
