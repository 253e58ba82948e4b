/* Decides which nodes of the preferred leader zone are steady enough to be given leaderships.
 *
 * A node must have been running, reachable and fit to lead for PLAN_STEADY_MS. Each failure of a
 * leader interrupts its groups, so a node that keeps failing must not get them back in between.
 * The module does no I/O.
 */
#ifndef TC_CORE_PLAN_LEADER_ZONE_H
#define TC_CORE_PLAN_LEADER_ZONE_H

#include "core/plan/plan.h"

enum {
    PLAN_STEADY_MS = 30000,
    PLAN_ZONE_TRANSFERS_MAX = 32, /* per round, plus one per PLAN_TRANSFERS_SHARE groups */
};

/* Set the node's `in_leader_zone` and `attracts_leaders`. Call this after each poll. `zone` is
 * empty if none is preferred. The caller keeps *steady_ns for each node, starting at 0. */
void plan_leader_zone_mark(struct tc_slice zone, struct plan_node *n, uint64_t *steady_ns,
                           uint64_t now_ns);
/* Return true if a zone is preferred, but none of the marked nodes, reachable or not, is in it. */
bool plan_leader_zone_is_unknown(struct tc_slice zone, const struct plan_snapshot *s);

#endif
