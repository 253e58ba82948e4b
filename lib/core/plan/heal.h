/* plan_heal: plans membership changes and leadership transfers.
 *
 * A group's leader replaces an unreachable member with a log replica automatically, within seconds
 * and without the control plane (docs/internals/protocols/paxos.md). This module plans the rest, in
 * order of urgency:
 *   1. Replace a member that lost its disk or has been unreachable for the longer of PLAN_DEAD_MS
 *      and pace.dead_ms, if the leader has not done so.
 *   2. Promote a log replica to a storage replica, if the leader has not done so.
 *   3. Move a replica on request.
 *   4. Move leaderships, and then replicas, off a draining node.
 *   5. Separate two replicas that share a zone although a third zone is available.
 *   6. If no group waits for a change, balance leaderships by load. If that does not help, move
 *      replicas within their zones, one at a time. Balancing never gives leadership to a node that
 *      has just started. It also skips any node with a broken link to another node, because one-way
 *      packet loss is no reason for an election.
 *   7. Even out disk usage and weight within each zone (core/plan/usage.h).
 *
 * Leaderships also move to the preferred zone, if there is one (core/plan/leader_zone.h).
 *
 * Rules, each covered by a test:
 * - A group changes one member at a time. No change starts while another change or a snapshot
 *   transfer is in progress, while another member is unreachable, or while the group lacks a
 *   reachable majority.
 * - A new replica is placed in a zone that no other member uses, as long as three zones are
 *   available.
 * - At most pace.changes_max groups change concurrently, and at most pace.changes_per_node_max per
 *   receiving node. Changes that leaders start themselves count too.
 * - Nothing is changed while half of the nodes are unreachable (autoadmin itself may be cut off),
 *   or while two nodes report the same name or disk.
 * - Placement records follow the leaders' reports and never go back to an older membership epoch.
 *
 * The module does no I/O and keeps no state. All inputs are in the snapshot, so any autoadmin can
 * resume another's work.
 */
#ifndef TC_CORE_PLAN_HEAL_H
#define TC_CORE_PLAN_HEAL_H

#include "core/plan/plan.h"

enum {
    PLAN_SUSPECT_MS = 2500,     /* a member not heard from for this long is unreachable */
    PLAN_DEAD_MS = 10000,       /* fallback: leaders normally replace a member after 2.5 s */
    PLAN_TRANSFERS_MAX = 4,     /* leadership transfers per round for balancing */
    PLAN_TRANSFERS_SHARE = 256, /* plus one per this many groups */
    PLAN_SILENT_SHARE = 32,     /* balancing tolerates one unreachable node in this many */
    PLAN_BUSY = 500,        /* the utilization, in permille, from which a node may need relief */
    PLAN_EVEN_SHARE = 16,   /* an imbalance of 1/16 of a node's load is tolerated */
    PLAN_GROUP_LOAD = 20,   /* the weight of an idle group, in permille */
    PLAN_MEASURE_MS = 3000, /* time until a new leader reports its load */
    PLAN_TERM_MS = 120000,  /* a group under load keeps its leader at least this long */
    /* If a leader has not heard from a member for this long, both are left out of balancing. */
    PLAN_APART_MS = 1000,
    PLAN_YOUNG_MS = 5000, /* a younger process is still catching up and gets no leaderships */
};

/* Append the healing actions to out. */
void plan_heal(const struct plan_snapshot *s, struct plan_out *out);
/* Return true if at least three zones have a reachable node that is not draining. */
bool plan_has_three_zones(const struct plan_snapshot *s);

#endif
