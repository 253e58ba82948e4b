/* revert: a node is started from an old copy of its data directory, in five situations
 * (docs/internals/protocols/rollback.md). The scenario replaces the random faults in its own range
 * of seeds.
 */
#ifndef TC_SIM_STORE_ROLLBACK_H
#define TC_SIM_STORE_ROLLBACK_H

#include "sim/store/swarm.h"

enum {
    WORLD_REVERT_CASES = 5, /* so many consecutive seeds cover all situations */
};

struct world;
struct world_node;

/* Three nodes that heal their groups, without random faults. */
void world_revert_adjust(struct world_swarm *swarm);
/* Run the scenario. Returns true if the cluster must now serve with every acknowledged write. */
bool world_revert(struct world *w);
/* A store that has forgotten an acknowledged batch must fence itself if a peer knows of that batch.
 * Seeds with rot replace no members, so its disk then counts as lost, like one that does not open.
 */
void world_revert_give_up(struct world_node *n);
/* Fail the run if a store has fenced a replica: nothing else in the simulator is a rollback. */
void world_revert_demand_none(struct world *w);

#endif
