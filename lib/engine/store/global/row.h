/* Logs the replication row (group/replication.h). */
#ifndef TC_ENGINE_STORE_GLOBAL_ROW_H
#define TC_ENGINE_STORE_GLOBAL_ROW_H

#include "engine/store/group/replication.h"

/* Propose a row that was derived from store__replication_newest.
 *   Errors   those of store__leader_write */
TC_MUST_USE tc_err store__global_row_write(struct replica *r, struct global_group row,
                                           uint64_t *ret_index);
/* On the leader, load the row and log a recovery. Call it after store__period_tick, and before the
 * other periodic writes. */
void store__global_row_tick(struct replica *r);

#endif
