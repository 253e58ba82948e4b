/* The rollback scenario: a node starts from an old copy of its data directory
 * (docs/internals/protocols/rollback.md). The seed selects one of five cases, which differ in where
 * the evidence of the rollback is. */
#ifndef TC_SIM_STORE_ROLLBACK_H
#define TC_SIM_STORE_ROLLBACK_H

#include "sim/store/swarm.h"

enum {
    WORLD_ROLLBACK_CASES = 5, /* this many consecutive seeds cover all cases */
};

struct world;
struct world_node;

/* Reduce the swarm to three nodes that heal their groups, without random faults. */
void world_rollback_adjust(struct world_swarm *swarm);
/* Run the scenario. Returns true if the cluster must now serve with every acknowledged write. */
bool world_rollback_run(struct world *w);
/* Retire the node if bit rot made its store lose an acknowledged batch and the store has fenced
 * itself. Seeds with rot replace no members, so the disk counts as lost, like one that cannot be
 * opened. */
void world_rollback_retire_if_fenced(struct world_node *n);
/* Fail the run if a store has fenced a replica. Only the rollback scenario may cause that. */
void world_rollback_check_no_fences(struct world *w);

#endif
