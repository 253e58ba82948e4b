/* Route tests in other files, which main in test_cache.c runs. */
#ifndef TC_TESTS_ROUTE_H
#define TC_TESTS_ROUTE_H

/* test_stop.c */
void calls_while_route_stops(void **state);
/* test_recent.c */
void own_writes_are_remembered_for_a_moment(void **state);
/* test_index.c */
void rows_astride_are_given_back(void **state);
void partition_end_is_reported(void **state);
/* test_lookup.c */
void memds_cannot_tell_whether_caches_are_cold(void **state);
void one_answer_is_for_all_that_wait_for_it(void **state);
void questions_are_packed_as_protobuf(void **state);

#endif
