/* The state of one plan_heal round, and the functions that its files share. */
#ifndef TC_CORE_PLAN_HEAL_PRIVATE_H
#define TC_CORE_PLAN_HEAL_PRIVATE_H

#include "core/plan/balance.h"
#include "core/plan/heal.h"
#include "core/plan/usage.h"

struct plan_round {
    const struct plan_snapshot *s;
    struct plan_out *out;
    uint32_t changes;                  /* in progress or planned in this round */
    uint32_t incoming[PLAN_NODES_MAX]; /* those changes, per receiving node */
    struct plan_usage *usage;          /* includes the planned changes */
    uint32_t needs;                    /* groups that need a change */
    bool unsettled;                    /* a table is being created or deleted */
    bool three_zones;                  /* plan_has_three_zones */
    bool evened;                       /* plan__even_replicas has run */
};

static inline bool plan__is_reachable(const struct plan_member *m) {
    return m->silent_ms < PLAN_SUSPECT_MS && !m->lost;
}

/* Choose the best node for a replica of g that replaces `leaving`. If `paced`, skip nodes that have
 * reached their limit of concurrent changes. */
bool plan__pick_node(const struct plan_round *h, const struct plan_group *g,
                     const struct plan_member *leaving, bool paced, uint32_t *ret_node);
/* Return true if the node can take the replica of g that replaces `leaving`. */
bool plan__fits(const struct plan_round *h, const struct plan_group *g,
                const struct plan_member *leaving, uint32_t node);
/* Return true if a replica on `node` that replaces `leaving` would share a process with another
 * member, or would share a zone when that is avoidable. */
bool plan__shares_failure_domain(const struct plan_round *h, const struct plan_group *g,
                                 const struct plan_member *leaving, uint32_t node);
/* Drop the move requests that are done or impossible. */
void plan__drop_finished_moves(struct plan_round *h);
/* Return the member of g that a move request applies to, and its target in *ret_to. Return NULL if
 * there is no such member. If the target cannot take the replica yet, report the group as blocked
 * and return NULL. */
const struct plan_member *plan__requested_move(const struct plan_round *h,
                                               const struct plan_group *g, uint32_t *ret_to);
/* Report why a group is blocked, unless another group has already been reported in this round. */
void plan__block(const struct plan_round *h, const struct plan_group *g, const char *why);
/* Balance leaderships, and then replicas if no transfer helps. */
void plan__rebalance(struct plan_round *h);
/* Move one replica from the busiest node to a less busy one if that helps. Call only when no other
 * change is in progress. */
void plan__spread_replicas(struct plan_round *h);
/* Return the busiest node if it is overloaded, or PLAN_NODE_NONE. */
uint32_t plan__overloaded_node(const struct plan_snapshot *s);
/* Move replicas for any plan_reason. */
void plan__even_replicas(struct plan_round *h);
/* Move replicas only off disks that are filling up. */
void plan__relieve_disks(struct plan_round *h);
/* Describe the group's replica on the node, which may be unreachable or PLAN_NODE_NONE. */
struct plan_cargo plan__cargo(const struct plan_snapshot *s, const struct plan_group *g,
                              uint32_t node);
/* Count a move against the limits on concurrent changes, and in h->usage. */
void plan__count_move(struct plan_round *h, const struct plan_cargo *c, uint32_t to);
/* Return true if the group is healthy, and nothing else is happening to it. */
bool plan__is_at_rest(const struct plan_round *h, const struct plan_group *g);
/* Each of these adds its flag to the nodes that its balancer would relieve. */
void plan__find_load_excess(const struct plan_snapshot *s, uint8_t *flags);
void plan__find_replica_excess(const struct plan_snapshot *s, uint8_t *flags);
/* Return true if the group's replica on that node has been there long enough to be moved again. */
bool plan__is_settled(const struct plan_snapshot *s, const struct plan_group *g, uint32_t node);
/* Plan to replace the member with a replica on `node`, and count the change. Return false if the
 * plan is full. */
bool plan__change_replica(struct plan_round *h, const struct plan_group *g,
                          const struct plan_member *leaving, uint32_t node);
/* Request a move of the leader's replica to the node `to`, and count the change. */
void plan__order_move(struct plan_round *h, const struct plan_group *g, uint32_t to);

#endif
