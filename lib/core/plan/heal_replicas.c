/* Moving replicas from a busy node to a less busy one in the same zone, when leadership transfers
 * no longer help. For example, three nodes may carry all of a table's load while others are idle.
 * Only followers are moved, because a group can do without one for a while. The new node may then
 * be given the leadership. In the preferred leader zone, which has no followers, leaders move too.
 *
 * Copying loads both nodes, so only one replica moves at a time. A replica is not moved within ten
 * minutes of arriving, or if its group is about to be split, which helps more. As with leaderships,
 * the higher of the two nodes' loads must fall by at least half of the load that is moved. */
#include "core/plan/heal_private.h"
#include "core/plan/plan_private.h"

#include "base/mutant.h"

enum {
    LEADS = 3,         /* a leader's cost relative to a follower's */
    SPLITS = 800,      /* a group with this load, in permille, is split instead */
    STOOD_MS = 600000, /* minimum time that a replica has been on its node */
};

uint64_t plan_replica_weight(uint32_t load, bool leader) {
    return (PLAN_GROUP_LOAD + (uint64_t)load) * (leader ? LEADS : 1);
}

static uint64_t replica_weight(const struct plan_group *g, const struct plan_member *m) {
    return plan_replica_weight(g->load, m->replica_id == g->leader_replica_id);
}

uint32_t plan__overloaded_node(const struct plan_snapshot *s) {
    uint32_t best = PLAN_NODE_NONE, sum = 0, count = 0;
    for (uint32_t i = 0; i < s->node_count; i++) {
        const struct plan_node *n = &s->nodes[i];
        if (!n->alive || n->draining)
            continue;
        sum += n->busy;
        count++;
        if (best == PLAN_NODE_NONE || n->busy > s->nodes[best].busy)
            best = i;
    }
    if (best == PLAN_NODE_NONE || TC_MUTANT("replica-move-no-hysteresis"))
        return best;
    bool needs_help =
        s->nodes[best].busy >= PLAN_BUSY &&
        (uint64_t)s->nodes[best].busy * count * 100 > (uint64_t)sum * (100 + PLAN_BUSIER);
    return needs_help ? best : PLAN_NODE_NONE;
}

void plan__find_load_excess(const struct plan_snapshot *s, uint8_t *flags) {
    uint32_t from = plan__overloaded_node(s);
    for (uint32_t i = 0; from != PLAN_NODE_NONE && i < s->node_count; i++)
        if (i != from && tc_slice_eq(s->nodes[i].zone, s->nodes[from].zone))
            flags[from] |= PLAN_EXCESS_LOAD;
}

bool plan__is_settled(const struct plan_snapshot *s, const struct plan_group *g, uint32_t node) {
    const struct plan_replica *r = plan__replica(s, g->group_id, node);
    return r && r->here_ms >= STOOD_MS && !g->retired && !g->changing &&
           (g->load < SPLITS || TC_MUTANT("move-hot-replica"));
}

struct move {
    const struct plan_group *group;
    const struct plan_member *member;
    uint32_t to;
    uint64_t busier; /* the higher of the two nodes' utilizations after the move */
};

static void consider_move(const struct plan_round *h, const struct plan_group *g,
                          const struct plan_member *m, uint64_t part, struct move *best) {
    const struct plan_snapshot *s = h->s;
    const struct plan_cargo cargo = plan__cargo(s, g, m->node_index);
    uint64_t from = s->nodes[m->node_index].busy;
    for (uint32_t to = 0; to < s->node_count; to++) {
        const struct plan_node *n = &s->nodes[to];
        uint64_t there = n->busy + part, here = from - part;
        uint64_t busier = there > here ? there : here;
        if (!tc_slice_eq(n->zone, m->zone) || n->leads_not || busier >= best->busier ||
            (busier + part / 2 > from && !TC_MUTANT("replica-move-no-hysteresis")) ||
            !plan__fits(h, g, m, to) || plan_usage_overfills(h->usage, &cargo, to))
            continue;
        *best = (struct move){g, m, to, busier};
    }
}

void plan__spread_replicas(struct plan_round *h) {
    const struct plan_snapshot *s = h->s;
    uint32_t from = plan__overloaded_node(s);
    uint64_t total = from == PLAN_NODE_NONE ? 0 : h->usage->nodes[from].work;
    struct move best = {.busier = UINT64_MAX};
    for (uint32_t i = 0; total > 0 && i < s->group_count; i++) {
        const struct plan_group *g = &s->groups[i];
        const struct plan_member *m = plan__member_on(g, from);
        if (m == NULL ||
            (m->replica_id == g->leader_replica_id && !s->nodes[from].in_leader_zone) || m->log ||
            !plan__is_settled(s, g, from))
            continue;
        uint64_t part = s->nodes[from].busy * replica_weight(g, m) / total;
        if (part >= PLAN_RELIEF_MIN && plan__is_at_rest(h, g))
            consider_move(h, g, m, part, &best);
    }
    if (best.group && best.group->leader_node == from)
        plan__order_move(h, best.group, best.to);
    else if (best.group)
        (void)plan__change_replica(h, best.group, best.member, best.to);
}
