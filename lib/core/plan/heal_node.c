#include "core/plan/heal_private.h"
#include "core/plan/plan_private.h"

bool plan_has_three_zones(const struct plan_snapshot *s) {
    struct tc_slice zones[PLAN_REPLICAS_PER_GROUP];
    uint32_t count = 0;
    for (uint32_t i = 0; i < s->node_count && count < PLAN_REPLICAS_PER_GROUP; i++) {
        const struct plan_node *n = &s->nodes[i];
        bool fresh = n->alive && !n->draining;
        for (uint32_t k = 0; fresh && k < count; k++)
            fresh = !tc_slice_eq(zones[k], n->zone);
        if (fresh)
            zones[count++] = n->zone;
    }
    return count == PLAN_REPLICAS_PER_GROUP;
}

/* Return true if the node already has a member of the group. */
static bool has_member_on(const struct plan_group *g, const struct plan_member *leaving,
                          uint32_t node) {
    for (uint32_t i = 0; i < g->member_count; i++)
        if (&g->members[i] != leaving && g->members[i].node_index == node)
            return true;
    /* The departing member's own node is allowed only if it has a new disk. */
    return leaving->node_index == node && !leaving->lost;
}

static bool shares_zone(const struct plan_snapshot *s, const struct plan_group *g,
                        const struct plan_member *leaving, uint32_t node) {
    for (uint32_t i = 0; i < g->member_count; i++)
        if (&g->members[i] != leaving && tc_slice_eq(g->members[i].zone, s->nodes[node].zone))
            return true;
    return false;
}

static bool shares_process(const struct plan_snapshot *s, const struct plan_group *g,
                           const struct plan_member *leaving, uint32_t node) {
    uint64_t process = s->nodes[node].process;
    for (uint32_t i = 0; process != 0 && i < g->member_count; i++) {
        const struct plan_member *m = &g->members[i];
        if (m != leaving && m->node_index != PLAN_NODE_NONE &&
            s->nodes[m->node_index].process == process)
            return true;
    }
    return false;
}

bool plan__shares_failure_domain(const struct plan_round *h, const struct plan_group *g,
                                 const struct plan_member *leaving, uint32_t node) {
    return shares_process(h->s, g, leaving, node) ||
           (h->three_zones && shares_zone(h->s, g, leaving, node));
}

bool plan__fits(const struct plan_round *h, const struct plan_group *g,
                const struct plan_member *leaving, uint32_t node) {
    return plan__accepts_replicas(h->s, node) && !has_member_on(g, leaving, node) &&
           !plan__shares_failure_domain(h, g, leaving, node);
}

struct plan_cargo plan__cargo(const struct plan_snapshot *s, const struct plan_group *g,
                              uint32_t node) {
    const struct plan_replica *own = plan__replica(s, g->group_id, node);
    const struct plan_replica *r = own ? own : plan__replica(s, g->group_id, g->leader_node);
    return (struct plan_cargo){node, r ? r->bytes : 0, r ? r->provisioned : 0, g->load};
}

/* Lower is better: prefer an unshared zone, then a disk with room, then the departing member's
 * zone. */
static unsigned rank_node(const struct plan_round *h, const struct plan_group *g,
                          const struct plan_member *leaving, const struct plan_cargo *c,
                          uint32_t node) {
    return 4u * shares_zone(h->s, g, leaving, node) + 2u * plan_usage_overfills(h->usage, c, node) +
           !tc_slice_eq(leaving->zone, h->s->nodes[node].zone);
}

/* Nodes of equal rank receive replicas in proportion to their free space. */
bool plan__pick_node(const struct plan_round *h, const struct plan_group *g,
                     const struct plan_member *leaving, bool paced, uint32_t *ret_node) {
    const struct plan_cargo cargo = plan__cargo(h->s, g, PLAN_NODE_NONE);
    uint32_t best_rank = UINT32_MAX;
    int64_t best_cost = 0;
    for (uint32_t i = 0; i < h->s->node_count; i++) {
        if ((paced && h->incoming[i] >= h->s->pace.changes_per_node_max) ||
            !plan__fits(h, g, leaving, i))
            continue;
        const unsigned rank = rank_node(h, g, leaving, &cargo, i);
        const int64_t cost = h->usage->nodes[i].weight.high * INT32_MAX /
                             (int64_t)(h->s->nodes[i].free_bytes / PLAN_SMALL_BYTES + 1);
        if (rank > best_rank || (rank == best_rank && cost >= best_cost))
            continue;
        best_rank = rank;
        best_cost = cost;
        *ret_node = i;
    }
    return best_rank != UINT32_MAX;
}
