/* Replica move requests: dropping finished ones and finding a group's next one. */
#include "core/plan/heal_private.h"
#include "core/plan/plan_private.h"

/* Return true if the move is complete or impossible: the group no longer exists, or the request
 * does not fit its current members. */
static bool order_is_over(const struct plan_round *h, const struct plan_order *o) {
    const struct plan_snapshot *s = h->s;
    const struct plan_group *g = plan__find_group(s, o->group_id);
    if (o->from == PLAN_NODE_NONE || o->to == PLAN_NODE_NONE)
        return !o->recent;
    if (g == NULL)
        return o->group_id != PLAN_SYSTEM_GID && plan__record(s, o->group_id) == NULL;
    const struct plan_member *from = plan__member_on(g, o->from), *to = plan__member_on(g, o->to);
    if (from == NULL)
        return to == NULL || !to->log;
    if (o->optional && !plan__accepts_replicas(s, o->to))
        return true;
    return to != NULL || plan__shares_failure_domain(h, g, from, o->to);
}

void plan__drop_finished_moves(struct plan_round *h) {
    for (uint32_t i = 0; i < h->s->order_count; i++) {
        struct plan_action *a =
            order_is_over(h, &h->s->orders[i]) ? plan__add(h->out, PLAN_DROP_ORDER) : NULL;
        if (a == NULL)
            continue;
        a->order_index = i;
        a->group_id = h->s->orders[i].group_id;
    }
}

const struct plan_member *plan__requested_move(const struct plan_round *h,
                                               const struct plan_group *g, uint32_t *ret_to) {
    for (uint32_t i = 0; i < h->s->order_count; i++) {
        const struct plan_order *o = &h->s->orders[i];
        const struct plan_member *from =
            o->group_id == g->group_id ? plan__member_on(g, o->from) : NULL;
        if (from == NULL || o->to == PLAN_NODE_NONE || plan__member_on(g, o->to))
            continue;
        if (!plan__fits(h, g, from, o->to)) {
            if (!o->optional)
                plan__block(
                    h, g,
                    "the requested move is waiting: its target is unreachable, draining or full");
            continue;
        }
        *ret_to = o->to;
        return from;
    }
    return NULL;
}
