/* Planning the moves for which core/plan/usage.h finds a reason, the most urgent ones first. */
#include "core/plan/heal_private.h"
#include "core/plan/index.h"
#include "core/plan/plan_private.h"

void plan__find_replica_excess(const struct plan_snapshot *s, uint8_t *flags) {
    struct plan_usage usage;
    plan_usage_init(&usage, s);
    for (uint32_t i = 0; i < s->node_count; i++)
        if (plan_usage_excess(&usage, i) != PLAN_FOR_NOTHING)
            flags[i] |= PLAN_EXCESS_REPLICAS;
}

bool plan__is_at_rest(const struct plan_round *h, const struct plan_group *g) {
    for (uint32_t i = 0; i < g->member_count; i++)
        if (g->members[i].log || g->members[i].lost || g->members[i].silent_ms >= PLAN_APART_MS)
            return false;
    for (uint32_t i = 0; i < h->out->count; i++)
        if (h->out->actions[i].group_id == g->group_id)
            return false;
    for (uint32_t i = 0; i < h->s->reshaped_count; i++)
        if (h->s->reshaped[i] == g->group_id)
            return false;
    for (uint32_t i = 0; i < h->s->order_count; i++)
        if (h->s->orders[i].group_id == g->group_id)
            return false;
    return g->member_count == PLAN_REPLICAS_PER_GROUP && !g->retired && !g->changing &&
           !(h->unsettled && plan_is_unsettled(h->s, g));
}

/* A replica's time on its node also restarts with the process. A move for space need not wait for
 * an idle replica whose ID shows that it has never moved. */
static bool may_move(const struct plan_round *h, const struct plan_group *g,
                     const struct plan_member *m, enum plan_reason reason) {
    return reason == PLAN_FOR_FILLING || plan__is_settled(h->s, g, m->node_index) ||
           (reason == PLAN_FOR_SPACE && m->replica_id <= PLAN_REPLICAS_PER_GROUP && g->load == 0);
}

static bool is_better_target(const struct plan_usage *u, enum plan_reason reason, uint32_t node,
                             uint32_t other) {
    if (reason == PLAN_FOR_WEIGHT || u->nodes[node].disk == u->nodes[other].disk)
        return u->nodes[node].weight.high < u->nodes[other].weight.high;
    return plan_usage_space(u, node).high < plan_usage_space(u, other).high;
}

/* Return the best node to which the member can move now for this reason, or PLAN_NODE_NONE. */
static uint32_t pick_target(const struct plan_round *h, const struct plan_group *g,
                            const struct plan_member *m, enum plan_reason reason) {
    const struct plan_usage *u = h->usage;
    const struct plan_cargo cargo = plan__cargo(h->s, g, m->node_index);
    uint32_t best = PLAN_NODE_NONE;
    for (uint32_t i = u->zones[u->nodes[cargo.from].zone].first; i != PLAN_NODE_NONE;
         i = u->nodes[i].next)
        if (h->incoming[i] < h->s->pace.changes_per_node_max &&
            (best == PLAN_NODE_NONE || is_better_target(u, reason, i, best)) &&
            plan_usage_reason(u, &cargo, i) == reason && plan__fits(h, g, m, i))
            best = i;
    return best;
}

/* A leader must first hand over its group. A move request carries the intent across rounds. */
void plan__order_move(struct plan_round *h, const struct plan_group *g, uint32_t to) {
    const struct plan_cargo cargo = plan__cargo(h->s, g, g->leader_node);
    struct plan_action *a = plan__add(h->out, PLAN_ORDER_MOVE);
    if (a == NULL)
        return;
    a->group_id = g->group_id;
    a->leader_node = g->leader_node;
    a->node_index = to;
    plan__count_move(h, &cargo, to);
}

/* Count the requested moves that have not begun. A group has no leader during a transfer. */
static void count_orders(struct plan_round *h) {
    for (uint32_t i = 0; i < h->s->order_count; i++) {
        const struct plan_order *o = &h->s->orders[i];
        const struct plan_replica *r = plan__replica(h->s, o->group_id, o->from);
        if (r && o->optional && o->to != PLAN_NODE_NONE && !plan__replica(h->s, o->group_id, o->to))
            plan__count_move(h, &(struct plan_cargo){o->from, r->bytes, r->provisioned, 0}, o->to);
    }
}

static void even_group(struct plan_round *h, const struct plan_group *g, enum plan_reason reason,
                       bool leader) {
    for (uint32_t i = 0; i < g->member_count && h->changes < h->s->pace.changes_max; i++) {
        const struct plan_member *m = &g->members[i];
        if (m->node_index == PLAN_NODE_NONE || (m->replica_id == g->leader_replica_id) != leader ||
            plan_usage_excess(h->usage, m->node_index) > reason || !may_move(h, g, m, reason))
            continue;
        const uint32_t to = pick_target(h, g, m, reason);
        if (to == PLAN_NODE_NONE || !plan__is_at_rest(h, g))
            continue;
        if (leader)
            plan__order_move(h, g, to);
        else
            (void)plan__change_replica(h, g, m, to);
    }
}

/* Followers go first, because they move without an election. */
static void move_for(struct plan_round *h, enum plan_reason reason) {
    for (uint32_t i = 0; i < h->s->group_count; i++)
        even_group(h, &h->s->groups[i], reason, /* leader= */ false);
    for (uint32_t i = 0; i < h->s->group_count; i++)
        even_group(h, &h->s->groups[i], reason, /* leader= */ true);
}

void plan__relieve_disks(struct plan_round *h) {
    count_orders(h);
    move_for(h, PLAN_FOR_FILLING);
}

/* An overloaded node is relieved only while nothing changes, so less urgent moves then pause
 * between batches. */
void plan__even_replicas(struct plan_round *h) {
    h->evened = true;
    plan__relieve_disks(h);
    if (h->changes > 0 && plan__overloaded_node(h->s) != PLAN_NODE_NONE)
        return;
    move_for(h, PLAN_FOR_SPACE);
    move_for(h, PLAN_FOR_WEIGHT);
}
