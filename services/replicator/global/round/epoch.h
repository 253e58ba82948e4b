/* The steps that take a replica's groups into an epoch, and out of the last one
 * (docs/internals/protocols/global.md#membership). TC_EPENDING means that a later round continues.
 */
#ifndef TC_REPLICATOR_GLOBAL_ROUND_EPOCH_H
#define TC_REPLICATOR_GLOBAL_ROUND_EPOCH_H

#include "replicator/global/replica.h"
#include "replicator/global/round/sweep.h"

/* Send a command of the current epoch to all groups. If they may have lost data, replace the
 * replica's incarnation and return TC_EPENDING. */
TC_MUST_USE tc_err global__command_groups(struct global_replica *r, struct global_command command,
                                          enum global_durability durability,
                                          struct global_sweep *ret_sweep);
TC_MUST_USE tc_err global__fence(struct global_replica *r);
/* Advance a fenced replica from STAGE_FILLING to STAGE_STARTING. */
TC_MUST_USE tc_err global__fill(struct global_replica *r);
/* Make the groups of a replica in STAGE_DISSOLVING regional, and then its table. */
TC_MUST_USE tc_err global__dissolve(struct global_replica *r);

#endif
