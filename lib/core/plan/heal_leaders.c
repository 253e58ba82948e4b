/* Balancing leaderships across nodes by load. This is needed because a restarted node leads
 * nothing, and because load changes over time.
 *
 * A transfer requires the two nodes' loads to differ by at least 1.5 times the load that it moves.
 * This hysteresis keeps a steady load from moving a leadership back and forth.
 *
 * A preferred leader zone takes precedence. Its nodes lead all their groups, so only moving
 * replicas can balance them. The remaining groups are balanced among the other nodes. */
#include "core/plan/heal_private.h"
#include "core/plan/leader_zone.h"
#include "core/plan/plan_private.h"

#include "base/mutant.h"

/* In a large cluster, some node is nearly always unreachable. */
static bool nodes_allow_balancing(const struct plan_snapshot *s) {
    uint32_t silent = 0;
    for (uint32_t i = 0; i < s->node_count; i++)
        silent += !s->nodes[i].alive;
    return silent <= s->node_count / PLAN_SILENT_SHARE;
}

enum {
    FIRST_ELECTION_MS = 10000, /* a new group has elected a leader within this time */
    SPREAD_GROUPS = 4096, /* size of spread.gone; groups that collide wait for the next round */
    FILL_GROUPS_MIN = 16, /* groups per node from which nodes that lead too little are filled up */
};

/* The per-node state of one balancing round. */
struct spread {
    uint64_t load[PLAN_NODES_MAX]; /* weight of the groups that it leads; 0 in the leader zone */
    uint64_t total;
    uint32_t nodes;             /* number of nodes that are balanced */
    bool fills;                 /* some node leads too little, as a new one does */
    bool apart[PLAN_NODES_MAX]; /* the node is at either end of a failing leader-to-member link */
    bool cut[PLAN_NODES_MAX];   /* likewise, although the member's node is running */
    bool even[PLAN_NODES_MAX];  /* no further transfer from the node would help */
    bool gone[SPREAD_GROUPS];   /* transferred in this round, by position in the group list */
};

static bool is_young(const struct plan_node *n) {
    return n->uptime_ms != 0 && n->uptime_ms < PLAN_YOUNG_MS;
}

static bool is_balanced(const struct plan_node *n) {
    return n->alive && !n->draining && !n->in_leader_zone;
}

static bool may_lead(const struct plan_snapshot *s, const struct plan_member *m) {
    if (m->log || !plan__is_reachable(m) || m->node_index == PLAN_NODE_NONE)
        return false;
    const struct plan_node *n = &s->nodes[m->node_index];
    return !n->draining && !n->leads_not && !is_young(n);
}

uint64_t plan_leader_weight(uint32_t load) {
    return PLAN_GROUP_LOAD + (TC_MUTANT("balance-leaders-by-count") ? 0 : (uint64_t)load);
}

static uint64_t leader_weight(const struct plan_group *g) {
    return plan_leader_weight(g->load);
}

/* Retired groups are skipped: their replicas are being deleted, and their leaders are idle. */
static void count_group_load(const struct plan_snapshot *s, const struct plan_group *g,
                             struct spread *d) {
    if (g->retired)
        return;
    d->load[g->leader_node] += leader_weight(g);
    for (uint32_t i = 0; i < g->member_count; i++) {
        const struct plan_member *m = &g->members[i];
        if (m->silent_ms < PLAN_APART_MS)
            continue;
        d->apart[g->leader_node] = true;
        if (m->node_index == PLAN_NODE_NONE)
            continue;
        d->apart[m->node_index] = true;
        if (s->nodes[m->node_index].alive && !m->lost)
            d->cut[g->leader_node] = d->cut[m->node_index] = true;
    }
}

/* Return true if the node's load is over 20 % below average. */
static bool is_starved(const struct spread *d, uint32_t node) {
    return d->load[node] * d->nodes * 10 < d->total * 8;
}

static void count_loads(const struct plan_snapshot *s, struct spread *d) {
    for (uint32_t i = 0; i < s->group_count; i++)
        count_group_load(s, &s->groups[i], d);
    for (uint32_t i = 0; i < s->node_count; i++) {
        const struct plan_node *n = &s->nodes[i];
        d->nodes += is_balanced(n);
        d->load[i] = n->in_leader_zone ? 0 : d->load[i] + n->rest.leader_weight;
        d->total += d->load[i];
    }
    if (s->group_count + s->rest.groups < FILL_GROUPS_MIN * d->nodes)
        return;
    for (uint32_t i = 0; i < s->node_count; i++) {
        const struct plan_node *n = &s->nodes[i];
        d->fills = d->fills || (is_starved(d, i) && is_balanced(n) && !n->leads_not);
    }
}

/* Return true if the node's load is over 10 % above average. Smaller differences are noise. */
static bool is_busy(const struct spread *d, uint32_t node) {
    return d->load[node] * d->nodes * 10 > d->total * 11;
}

/* A few new nodes hardly lower the average, so any node above it gives leaderships to them. */
static bool sheds(const struct spread *d, uint32_t node) {
    return is_busy(d, node) || (d->fills && d->load[node] * d->nodes > d->total);
}

/* Return true if the group's leadership may be transferred. */
static bool may_transfer(const struct plan_group *g) {
    uint64_t hold_ms = g->load >= PLAN_GROUP_LOAD ? PLAN_TERM_MS : PLAN_MEASURE_MS;
    return !g->retired && !g->changing && (g->term_ms == 0 || g->term_ms >= hold_ms);
}

/* Return the member in the preferred zone that should lead the group, or NULL. */
static const struct plan_member *preferred_member(const struct plan_snapshot *s,
                                                  const struct spread *d,
                                                  const struct plan_group *g) {
    for (const struct plan_member *m = g->members; m < g->members + g->member_count; m++)
        if (may_lead(s, m) && s->nodes[m->node_index].attracts_leaders && !d->cut[m->node_index])
            return m;
    return NULL;
}

struct transfer {
    const struct plan_group *group;
    const struct plan_member *to;
    uint64_t busier; /* the higher of the two nodes' loads after the transfer */
    uint64_t there;  /* the target's load after the transfer */
};

/* The required gain grows with the node's load, because among thousands of groups a small imbalance
 * is not worth an election. */
bool plan_transfer_pays(uint32_t load, uint64_t from, uint64_t to) {
    uint64_t carried = plan_leader_weight(load);
    uint64_t margin =
        TC_MUTANT("leader-move-no-hysteresis") ? 0 : carried / 2 + from / PLAN_EVEN_SHARE;
    return to + carried + margin <= from;
}

/* The system group loses a tie, because every daemon has to find its new leader. */
static bool is_better(const struct transfer *t, const struct transfer *best) {
    if (t->busier != best->busier)
        return t->busier < best->busier;
    if (t->there != best->there)
        return t->there < best->there;
    return best->group->group_id == PLAN_SYSTEM_GID && t->group != best->group;
}

/* Update best with this group's possible transfers. */
static void consider_transfer(const struct plan_snapshot *s, const struct plan_group *g,
                              const struct spread *d, struct transfer *best) {
    uint64_t carried = leader_weight(g), here = d->load[g->leader_node];
    for (uint32_t i = 0; i < g->member_count; i++) {
        const struct plan_member *m = &g->members[i];
        if (m->replica_id == g->leader_replica_id || !may_lead(s, m) || d->apart[m->node_index] ||
            s->nodes[m->node_index].in_leader_zone ||
            !(is_busy(d, g->leader_node) || is_starved(d, m->node_index)) ||
            !plan_transfer_pays(g->load, here, d->load[m->node_index]))
            continue;
        uint64_t there = d->load[m->node_index] + carried, left = here - carried;
        uint64_t busier = there > left ? there : left;
        const struct transfer t = {g, m, busier, there};
        if (best->group == NULL || is_better(&t, best))
            *best = t;
    }
}

/* Return the busiest overloaded node that may still benefit, or PLAN_NODE_NONE. */
static uint32_t busiest_leader_node(const struct plan_snapshot *s, const struct spread *d) {
    uint32_t best = PLAN_NODE_NONE;
    for (uint32_t i = 0; i < s->node_count; i++)
        if (sheds(d, i) && !d->apart[i] && !d->even[i] &&
            (best == PLAN_NODE_NONE || d->load[i] > d->load[best]))
            best = i;
    return best;
}

/* Plan the transfer from node that balances the load best. Return false if there is none. */
static bool plan_best_transfer(struct plan_round *h, struct spread *d, uint32_t node) {
    struct transfer best = {0};
    for (uint32_t i = 0; i < h->s->group_count; i++) {
        const struct plan_group *g = &h->s->groups[i];
        if (g->leader_node == node && may_transfer(g) && !d->gone[i % SPREAD_GROUPS] &&
            preferred_member(h->s, d, g) == NULL)
            consider_transfer(h->s, g, d, &best);
    }
    struct plan_action *a = best.group ? plan__add(h->out, PLAN_TRANSFER) : NULL;
    if (a == NULL)
        return false;
    a->group_id = best.group->group_id;
    a->replica_id = best.to->replica_id;
    a->leader_node = node;
    h->out->moves_load = h->out->moves_load || best.group->load > 0;
    d->load[node] -= leader_weight(best.group);
    d->load[best.to->node_index] += leader_weight(best.group);
    d->gone[(size_t)(best.group - h->s->groups) % SPREAD_GROUPS] = true;
    return true;
}

/* Return the number of transfers planned. */
static uint32_t balance_leaders(struct plan_round *h, uint32_t limit) {
    struct spread d = {0};
    uint32_t moved = 0;
    count_loads(h->s, &d);
    for (uint32_t i = 0; i < h->s->node_count; i++)
        d.even[i] = true;
    for (uint32_t i = 0; i < h->s->group_count; i++)
        d.even[h->s->groups[i].leader_node] = false;
    for (uint32_t node = busiest_leader_node(h->s, &d); node != PLAN_NODE_NONE && moved < limit;
         node = busiest_leader_node(h->s, &d)) {
        if (plan_best_transfer(h, &d, node))
            moved++;
        else
            d.even[node] = true;
    }
    return moved;
}

/* Return true if the leader was elected when its replica was created or opened. Leaving such a
 * leader undoes no transfer and follows no failure, so it needs no hysteresis. */
static bool may_leave_first_leader(const struct plan_snapshot *s, const struct plan_group *g) {
    const struct plan_replica *r = plan__replica(s, g->group_id, g->leader_node);
    return r && r->here_ms != 0 && r->here_ms < g->term_ms + FIRST_ELECTION_MS &&
           g->term_ms >= PLAN_MEASURE_MS && !g->retired && !g->changing;
}

/* Return the member that the preferred zone requires to take over now, or NULL. A draining node of
 * that zone gives up its leaderships even if its replicas have nowhere to go. */
static const struct plan_member *
zone_successor(const struct plan_snapshot *s, const struct spread *d, const struct plan_group *g) {
    const struct plan_node *leader = &s->nodes[g->leader_node];
    const struct plan_member *best = NULL;
    if (!leader->in_leader_zone) {
        best = preferred_member(s, d, g);
        return best && (may_transfer(g) || may_leave_first_leader(s, g)) ? best : NULL;
    }
    if (!leader->draining || g->retired || g->changing)
        return NULL;
    for (const struct plan_member *m = g->members; m < g->members + g->member_count; m++)
        if (may_lead(s, m) && (best == NULL || d->load[m->node_index] < d->load[best->node_index]))
            best = m;
    return best;
}

/* Return true if the group has an action in this plan, is being split or merged, or is to leave the
 * node. */
static bool is_occupied(const struct plan_round *h, const struct plan_group *g, uint32_t node) {
    for (uint32_t i = 0; i < h->s->order_count; i++)
        if (h->s->orders[i].group_id == g->group_id && h->s->orders[i].from == node)
            return true;
    for (uint32_t i = 0; i < h->out->count; i++)
        if (h->out->actions[i].group_id == g->group_id)
            return true;
    for (uint32_t i = 0; i < h->s->reshaped_count; i++)
        if (h->s->reshaped[i] == g->group_id)
            return true;
    return false;
}

/* Unlike balancing, this continues while other nodes are down or other groups are healing. */
static void follow_leader_zone(struct plan_round *h, uint32_t limit) {
    struct spread d = {0};
    count_loads(h->s, &d);
    for (uint32_t i = 0; i < h->s->group_count && limit > 0; i++) {
        const struct plan_group *g = &h->s->groups[i];
        const struct plan_member *to = zone_successor(h->s, &d, g);
        struct plan_action *a =
            to && !is_occupied(h, g, to->node_index) ? plan__add(h->out, PLAN_TRANSFER) : NULL;
        if (a == NULL)
            continue;
        a->group_id = g->group_id;
        a->replica_id = to->replica_id;
        a->leader_node = g->leader_node;
        h->out->moves_load = h->out->moves_load || g->load > 0;
        d.load[to->node_index] += leader_weight(g);
        limit--;
    }
}

/* Copies can take hours, so leaders are balanced while they run. In a large cluster, a few
 * changes may also start in the same round. */
static void balance(struct plan_round *h, uint32_t share) {
    if (!nodes_allow_balancing(h->s) || h->out->waiting_count > 0)
        return;
    bool at_rest = h->needs + h->changes == 0;
    bool moved = h->s->transferring ||
                 (h->needs <= share && balance_leaders(h, PLAN_TRANSFERS_MAX + share) > 0);
    if (at_rest && !moved)
        plan__spread_replicas(h);
    plan__even_replicas(h);
}

/* The zone comes last, so that a replica that is about to move gets no leadership.
 */
void plan__rebalance(struct plan_round *h) {
    uint32_t share = (h->s->group_count + h->s->rest.groups) / PLAN_TRANSFERS_SHARE;
    balance(h, share);
    if (!h->s->transferring)
        follow_leader_zone(h, PLAN_ZONE_TRANSFERS_MAX + share);
}

bool plan_find_excess(const struct plan_snapshot *s, uint8_t *ret_flags) {
    struct spread d = {0};
    bool any = false;
    count_loads(s, &d);
    for (uint32_t i = 0; i < s->node_count; i++)
        ret_flags[i] = (is_busy(&d, i) ? PLAN_EXCESS_LEADERS : 0) |
                       (sheds(&d, i) ? PLAN_EXCESS_SPARE : 0) |
                       (d.fills && is_starved(&d, i) ? PLAN_EXCESS_ROOM : 0);
    plan__find_load_excess(s, ret_flags);
    plan__find_replica_excess(s, ret_flags);
    if (!nodes_allow_balancing(s))
        memset(ret_flags, 0, s->node_count);
    for (uint32_t i = 0; i < s->node_count; i++) {
        if (s->nodes[i].attracts_leaders)
            ret_flags[i] |= PLAN_EXCESS_ATTRACTS;
        any = any || ret_flags[i] != 0;
    }
    return any;
}
