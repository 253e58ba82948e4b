/* Replicas go from a busy node to a quieter one of the same zone, when handing leaderships over
 * does not even the nodes out any more: three nodes with all of a table's load may stand beside
 * idle ones. What moves is a follower, which its group does without for a while; its new node may
 * then be handed the leadership.
 *
 * Copying costs both nodes. So one replica moves at a time, never one that stood there for less
 * than ten minutes, nor one of a group that is about to be split, for its halves are the better
 * answer. As with leaderships the busier of the two nodes must gain half of what is moved. */
#include "core/plan/heal_private.h"
#include "core/plan/plan_private.h"

#include "base/mutant.h"

enum {
    BUSY = 500,         /* permille: below, a node is left alone */
    BUSIER = 20,        /* percent above the average */
    LEADS = 3,          /* times what it costs to follow */
    SPLITS = 800,       /* permille of a partition's load: it is split instead */
    STOOD_MS = 600000,  /* for so long it must have been where it is */
    GAIN_PERMILLE = 20, /* of a node: less is not worth a copy */
};

static const uint32_t IDLE_WEIGHT = PLAN_GROUP_LOAD;

static uint64_t weight(const struct plan_group *g, const struct plan_member *m) {
    return (IDLE_WEIGHT + g->load) * (m->replica_id == g->leader_replica_id ? LEADS : 1);
}

static const struct plan_member *member_on(const struct plan_group *g, uint32_t node) {
    for (uint32_t i = 0; i < g->member_count; i++)
        if (g->members[i].node_index == node)
            return &g->members[i];
    return NULL;
}

/* The busiest node, if it is one that needs help. */
static uint32_t busiest(const struct plan_snapshot *s) {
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
    bool needs_help = s->nodes[best].busy >= BUSY &&
                      (uint64_t)s->nodes[best].busy * count * 100 > (uint64_t)sum * (100 + BUSIER);
    return needs_help ? best : PLAN_NODE_NONE;
}

static bool is_settled(const struct plan_snapshot *s, const struct plan_group *g, uint32_t node) {
    const struct plan_replica *r = plan__replica(s, g->group_id, node);
    return r && r->here_ms >= STOOD_MS && !g->retired && !g->changing &&
           (g->load < SPLITS || TC_MUTANT("move-hot-replica"));
}

struct move {
    const struct plan_group *group;
    const struct plan_member *member;
    uint32_t to;
    uint64_t busier; /* of the two nodes afterwards */
};

static void consider(const struct plan_snapshot *s, const struct plan_group *g,
                     const struct plan_member *m, uint64_t part, struct move *best) {
    uint64_t from = s->nodes[m->node_index].busy;
    for (uint32_t to = 0; to < s->node_count; to++) {
        const struct plan_node *n = &s->nodes[to];
        uint64_t there = n->busy + part, here = from - part;
        uint64_t busier = there > here ? there : here;
        if (!tc_slice_eq(n->zone, m->zone) || n->leads_not || busier >= best->busier ||
            (busier + part / 2 > from && !TC_MUTANT("replica-move-no-hysteresis")) ||
            !plan__fits(s, g, m, to))
            continue;
        *best = (struct move){g, m, to, busier};
    }
}

void plan__spread_replicas(struct plan_round *h) {
    const struct plan_snapshot *s = h->s;
    uint32_t from = busiest(s);
    uint64_t total = 0;
    struct move best = {.busier = UINT64_MAX};
    for (uint32_t i = 0; from != PLAN_NODE_NONE && i < s->group_count; i++) {
        const struct plan_member *m = member_on(&s->groups[i], from);
        total += m ? weight(&s->groups[i], m) : 0;
    }
    for (uint32_t i = 0; total > 0 && i < s->group_count; i++) {
        const struct plan_group *g = &s->groups[i];
        const struct plan_member *m = member_on(g, from);
        if (m == NULL || m->replica_id == g->leader_replica_id || m->log || !is_settled(s, g, from))
            continue;
        uint64_t part = s->nodes[from].busy * weight(g, m) / total;
        if (part >= GAIN_PERMILLE)
            consider(s, g, m, part, &best);
    }
    struct plan_action *a = best.group ? plan__add(h->out, PLAN_CHANGE_REPLICA) : NULL;
    if (a == NULL)
        return;
    a->group_id = best.group->group_id;
    a->replica_id = best.member->replica_id;
    a->node_index = best.to;
    a->leader_node = best.group->leader_node;
}
