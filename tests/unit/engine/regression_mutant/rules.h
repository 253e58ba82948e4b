/* Directed tests for bugs in engine/store that random simulation reaches only rarely. Each function
 * sets up its own cluster and returns true if its rule holds. */
#ifndef TC_TESTS_ENGINE_REGRESSION_RULES_H
#define TC_TESTS_ENGINE_REGRESSION_RULES_H

#include "index_fixture.h"

#include "engine/store/store_private.h"

/* Create the cluster of index_fixture.h and wait for a leader. Free it with index_teardown. */
struct cluster *open_cluster(void);
struct replica *leader_replica(struct cluster *c, uint64_t group_id);

/* outbox.c */
bool new_index_gets_no_row_before_its_barrier(void);
bool pending_rows_are_sent_after_a_restart(void);
/* reshape.c */
bool split_keeps_locks(void);
bool merge_cancels_a_replica_move(void);

#endif
