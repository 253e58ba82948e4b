/* Raises the floor of a serving replica, and renews its report
 * (docs/internals/protocols/global.md#the-floor). */
#ifndef TC_REPLICATOR_GLOBAL_ROUND_FLOOR_H
#define TC_REPLICATOR_GLOBAL_ROUND_FLOOR_H

#include "replicator/global/replica.h"

/* The replica must have fenced the current epoch. The caller saves the progress afterward. */
TC_MUST_USE tc_err global__advance_floor(struct global_replica *r, struct global_table *table);

#endif
