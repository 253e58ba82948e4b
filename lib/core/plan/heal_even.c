/* Evening out the number of replicas within each zone. Without this, a new node would stay empty
 * until tables are created or nodes fail.
 *
 * A replica moves only from a node above its zone's mean to a node below it, so no move is undone.
 * Only followers move, and never to a busy node, which would work against heal_replicas.c. */
#include "core/plan/heal_private.h"
#include "core/plan/index.h"
#include "core/plan/plan_private.h"

enum {
    SLACK = 32, /* nodes may differ by this many replicas, plus 1 / PLAN_EVEN_SHARE of the mean */
};

struct zone {
    struct tc_slice name;
    uint32_t mean;   /* replicas per node */
    uint32_t fewest; /* replicas of the emptiest node that takes more */
};

static bool takes_more(const struct plan_snapshot *s, uint32_t node) {
    return plan__accepts_replicas(s, node) && s->nodes[node].busy < PLAN_BUSY;
}

static bool is_in_zone(const struct plan_node *n, struct tc_slice zone) {
    return n->alive && !n->draining && tc_slice_eq(n->zone, zone);
}

static struct zone measure_zone(const struct plan_snapshot *s, struct tc_slice name) {
    struct zone z = {.name = name, .fewest = UINT32_MAX};
    uint64_t sum = 0, count = 0;
    for (uint32_t i = 0; i < s->node_count; i++) {
        const struct plan_node *n = &s->nodes[i];
        if (!is_in_zone(n, name))
            continue;
        sum += n->replica_count;
        count++;
        if (takes_more(s, i) && n->replica_count < z.fewest)
            z.fewest = n->replica_count;
    }
    z.mean = count ? (uint32_t)(sum / count) : 0;
    return z;
}

static bool move_pays(const struct zone *z, uint32_t from, uint32_t to) {
    return from > z->mean && to < z->mean && from - to > SLACK + z->mean / PLAN_EVEN_SHARE;
}

/* Find the next zone whose nodes are not `seen` yet, and mark them. */
static bool next_zone(const struct plan_snapshot *s, bool *seen, struct zone *ret_zone) {
    uint32_t first = 0;
    while (first < s->node_count && seen[first])
        first++;
    if (first == s->node_count)
        return false;
    *ret_zone = measure_zone(s, s->nodes[first].zone);
    for (uint32_t i = first; i < s->node_count; i++)
        seen[i] = seen[i] || tc_slice_eq(s->nodes[i].zone, ret_zone->name);
    return true;
}

void plan__find_replica_excess(const struct plan_snapshot *s, uint8_t *flags) {
    bool seen[PLAN_NODES_MAX] = {false};
    for (struct zone z; next_zone(s, seen, &z);)
        for (uint32_t i = 0; i < s->node_count; i++)
            if (move_pays(&z, s->nodes[i].replica_count, z.fewest) &&
                is_in_zone(&s->nodes[i], z.name))
                flags[i] |= PLAN_EXCESS_REPLICAS;
}

/* Return true if the group is healthy, and nothing else is happening to it. */
static bool is_at_rest(const struct plan_round *h, const struct plan_group *g) {
    for (uint32_t i = 0; i < g->member_count; i++)
        if (g->members[i].log || g->members[i].lost || g->members[i].silent_ms >= PLAN_APART_MS)
            return false;
    for (uint32_t i = 0; i < h->out->count; i++)
        if (h->out->actions[i].group_id == g->group_id)
            return false;
    for (uint32_t i = 0; i < h->s->reshaped_count; i++)
        if (h->s->reshaped[i] == g->group_id)
            return false;
    return g->member_count == PLAN_REPLICAS_PER_GROUP &&
           !(h->unsettled && plan_is_unsettled(h->s, g));
}

/* Return the emptiest node to which the member should move now, or PLAN_NODE_NONE. */
static uint32_t pick_target(const struct plan_round *h, const struct zone *z,
                            const struct plan_group *g, const struct plan_member *m) {
    uint32_t best = PLAN_NODE_NONE;
    for (uint32_t i = 0; i < h->s->node_count; i++)
        if (move_pays(z, h->replicas[m->node_index], h->replicas[i]) &&
            h->incoming[i] < h->s->pace.changes_per_node_max &&
            (best == PLAN_NODE_NONE || h->replicas[i] < h->replicas[best]) &&
            is_in_zone(&h->s->nodes[i], z->name) && takes_more(h->s, i) && plan__fits(h, g, m, i))
            best = i;
    return best;
}

static void even_group(struct plan_round *h, const struct zone *z, const struct plan_group *g) {
    for (uint32_t i = 0; i < g->member_count; i++) {
        const struct plan_member *m = &g->members[i];
        if (m->node_index == PLAN_NODE_NONE || m->replica_id == g->leader_replica_id ||
            !move_pays(z, h->replicas[m->node_index], z->fewest) ||
            !is_in_zone(&h->s->nodes[m->node_index], z->name) ||
            !plan__is_settled(h->s, g, m->node_index) || !is_at_rest(h, g))
            continue;
        uint32_t to = pick_target(h, z, g, m);
        if (to != PLAN_NODE_NONE && plan__change_replica(h, g, m, to))
            h->replicas[m->node_index]--;
    }
}

void plan__even_replicas(struct plan_round *h) {
    bool seen[PLAN_NODES_MAX] = {false};
    for (struct zone z; next_zone(h->s, seen, &z);)
        for (uint32_t i = 0; i < h->s->group_count && h->changes < h->s->pace.changes_max; i++)
            even_group(h, &z, &h->s->groups[i]);
}
