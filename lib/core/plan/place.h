/* plan_placer: chooses the nodes for the new groups of one round, one table at a time.
 *
 * A group's replicas go to three zones. In each, the placer avoids disks that are filling up, and
 * prefers the node with the fewest replicas of this table, so that the table's load is spread even
 * if one node is nearly empty. Among those it prefers the node with the least weight
 * (core/plan/usage.h) relative to its spare space and time. A node that is unreachable,
 * full or draining is chosen only as the last member, and only if just two zones have a usable
 * node. If it is unreachable or full, the group starts without that replica, and its leader
 * replaces it like a lost one. A draining node keeps the replica until another node can take it.
 *
 * The module does no I/O. The snapshot must outlive the placer.
 */
#ifndef TC_CORE_PLAN_PLACE_H
#define TC_CORE_PLAN_PLACE_H

#include "core/plan/plan.h"

struct plan_placer {
    const struct plan_snapshot *s;
    uint32_t held[PLAN_NODES_MAX];   /* the table's replicas on each node */
    int64_t planned[PLAN_NODES_MAX]; /* the weight of replicas that the node does not report yet */
};

/* Start a round with a new table. */
void plan_placer_init(struct plan_placer *p, const struct plan_snapshot *s);
/* Continue with this table or global index, starting from the replicas that it already has. */
void plan_placer_select(struct plan_placer *p, uint64_t table_id);
/* Count a replica that the snapshot lacks. `provisioned` is as in plan_replica. */
void plan_placer_expect(struct plan_placer *p, uint32_t node, uint32_t provisioned);
/* Choose the nodes of the next group. Return false if there are not enough zones. */
bool plan_placer_pick(const struct plan_placer *p, uint32_t ret_nodes[PLAN_REPLICAS_PER_GROUP]);
/* Count a group that was placed on these nodes. */
void plan_placer_add(struct plan_placer *p, const uint32_t nodes[PLAN_REPLICAS_PER_GROUP],
                     uint32_t provisioned);
/* Return true if a group that its table lists has neither a placement record nor a replica. */
bool plan_is_unplaced(const struct plan_snapshot *s, uint64_t group_id);

#endif
