/* What a caller needs in order to choose the groups that balancing should consider, without
 * building a snapshot of all of them. The module does no I/O. */
#ifndef TC_CORE_PLAN_BALANCE_H
#define TC_CORE_PLAN_BALANCE_H

#include "core/plan/plan.h"

enum plan_excess {
    PLAN_EXCESS_LEADERS = 1 << 0,  /* the groups that it leads weigh more than those of others */
    PLAN_EXCESS_LOAD = 1 << 1,     /* it is the busiest node, and its zone has another one */
    PLAN_EXCESS_REPLICAS = 1 << 2, /* core/plan/usage.h may move replicas away from it */
    PLAN_EXCESS_SPARE = 1 << 3,    /* it can give leaderships to a node with the next flag */
    PLAN_EXCESS_ROOM = 1 << 4,     /* it leads far less than others */
    PLAN_EXCESS_ATTRACTS = 1 << 7, /* it should lead all its groups */
};

/* Set ret_flags[i] to the plan_excess flags of node i. Return false if no node has any, or if too
 * many nodes are unreachable for balancing. */
bool plan_find_excess(const struct plan_snapshot *s, uint8_t *ret_flags);
/* Return what leading a group adds to a node. `load` is in permille of one partition's limit. */
uint64_t plan_leader_weight(uint32_t load);
/* Return what one replica of such a group adds to a node. */
uint64_t plan_replica_weight(uint32_t load, bool leader);
/* Return true if it pays to transfer such a group's leadership between nodes that lead the weights
 * `from` and `to`. */
bool plan_transfer_pays(uint32_t load, uint64_t from, uint64_t to);

#endif
