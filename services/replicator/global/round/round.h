/* A round reads the other members' statuses, and takes a replica as far as they allow. Everything
 * that it has done is in the records and the groups, so it may stop at any point. */
#ifndef TC_REPLICATOR_GLOBAL_ROUND_ROUND_H
#define TC_REPLICATOR_GLOBAL_ROUND_ROUND_H

#include "replicator/global/replica.h"

/* Errors include TC_EPENDING: a change is in progress, and the next round should follow soon. */
TC_MUST_USE tc_err global__run_round(struct global_replica *r, struct global_table *table,
                                     bool announce);

#endif
