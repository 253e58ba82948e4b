#include "core/plan/place.h"

#include "base/assert.h"
#include "core/plan/heal.h"
#include "core/plan/plan_private.h"
#include "core/plan/usage.h"

void plan_placer_init(struct plan_placer *p, const struct plan_snapshot *s) {
    p->s = s;
    memset(p->held, 0, s->node_count * sizeof p->held[0]);
    memset(p->planned, 0, s->node_count * sizeof p->planned[0]);
}

void plan_placer_select(struct plan_placer *p, uint64_t table_id) {
    const struct plan_snapshot *s = p->s;
    memset(p->held, 0, s->node_count * sizeof p->held[0]);
    for (uint32_t i = 0; i < s->replica_count; i++)
        p->held[s->replicas[i].node_index] += s->replicas[i].table_id == table_id;
}

void plan_placer_expect(struct plan_placer *p, uint32_t node, uint32_t provisioned) {
    TC_ASSERT(node < p->s->node_count);
    p->planned[node] += plan_weight(1, provisioned);
}

void plan_placer_add(struct plan_placer *p, const uint32_t nodes[PLAN_REPLICAS_PER_GROUP],
                     uint32_t provisioned) {
    for (uint32_t i = 0; i < PLAN_REPLICAS_PER_GROUP; i++) {
        plan_placer_expect(p, nodes[i], provisioned);
        p->held[nodes[i]]++;
    }
}

static bool zone_used(const struct plan_snapshot *s, const uint32_t *chosen, uint32_t count,
                      struct tc_slice zone) {
    for (uint32_t i = 0; i < count; i++)
        if (tc_slice_eq(s->nodes[chosen[i]].zone, zone))
            return true;
    return false;
}

/* Lower is better. A node that is down or full may recover, whereas a draining one is leaving. */
static unsigned rank_of(const struct plan_node *n) {
    const unsigned unavailable = !n->alive || n->full;
    return n->draining ? 2 + unavailable : unavailable;
}

static bool is_filling(const struct plan_node *n) {
    return plan_disk_used(n) >= PLAN_FILLING;
}

/* Return the node's weight relative to its spare space and time. A cost that rises with each
 * replica keeps a burst of new tables, which use neither yet, from all going to one node. A disk of
 * unknown size counts as half full. */
static uint64_t cost_of(const struct plan_placer *p, uint32_t node) {
    const struct plan_node *n = &p->s->nodes[node];
    const uint64_t used_percent =
        n->disk_bytes ? (uint64_t)plan_disk_used(n) / PLAN_PERMILLE / 10 : 50;
    const uint64_t weight =
        (uint64_t)(plan_weight(n->replica_count + 1, n->holdings.provisioned) + p->planned[node]);
    return weight * (n->busy > PLAN_BUSY ? n->busy : PLAN_BUSY) / (101 - used_percent);
}

/* Two concurrent planners must bootstrap the same groups, whichever other nodes they have
 * discovered and in whatever order. Ties are therefore broken by seed status and store UUID, not by
 * position in the list, and measurements count only after the bootstrap. */
static bool goes_before(const struct plan_placer *p, uint32_t node, uint32_t other) {
    const struct plan_node *a = &p->s->nodes[node], *b = &p->s->nodes[other];
    if (rank_of(a) != rank_of(b))
        return rank_of(a) < rank_of(b);
    if (p->s->tables_read && is_filling(a) != is_filling(b))
        return is_filling(b);
    if (p->held[node] != p->held[other])
        return p->held[node] < p->held[other];
    if (p->s->tables_read && cost_of(p, node) != cost_of(p, other))
        return cost_of(p, node) < cost_of(p, other);
    if (a->seed != b->seed)
        return a->seed;
    return tc_slice_cmp(a->store, b->store) < 0;
}

static bool is_allowed_at_level(const struct plan_snapshot *s, uint32_t node) {
    return !s->small || node < CLUSTER_SMALL_STORES_MAX;
}

/* The other members form a quorum, so the last one may be on any known store. The bootstrap
 * needs all three. */
static bool may_be_member(const struct plan_snapshot *s, uint32_t node, uint32_t position) {
    if (plan__accepts_replicas(s, node))
        return true;
    return s->tables_read && position == PLAN_REPLICAS_PER_GROUP - 1 &&
           s->nodes[node].store.len > 0 && is_allowed_at_level(s, node);
}

/* Return the best node in a zone that has not been chosen yet, or PLAN_NODE_NONE. */
static uint32_t pick_node(const struct plan_placer *p, const uint32_t *chosen, uint32_t count) {
    uint32_t best = PLAN_NODE_NONE;
    for (uint32_t i = 0; i < p->s->node_count; i++)
        if (may_be_member(p->s, i, count) && (best == PLAN_NODE_NONE || goes_before(p, i, best)) &&
            !zone_used(p->s, chosen, count, p->s->nodes[i].zone))
            best = i;
    return best;
}

bool plan_placer_pick(const struct plan_placer *p, uint32_t ret_nodes[PLAN_REPLICAS_PER_GROUP]) {
    for (uint32_t i = 0; i < PLAN_REPLICAS_PER_GROUP; i++) {
        ret_nodes[i] = pick_node(p, ret_nodes, i);
        if (ret_nodes[i] == PLAN_NODE_NONE)
            return false;
    }
    return true;
}

bool plan_is_unplaced(const struct plan_snapshot *s, uint64_t group_id) {
    return plan__record(s, group_id) == NULL && plan__holders(s, group_id) == 0;
}

bool plan__accepts_replicas(const struct plan_snapshot *s, uint32_t node) {
    const struct plan_node *n = &s->nodes[node];
    return n->alive && !n->draining && !n->full && is_allowed_at_level(s, node);
}

/* Why a node accepts no replicas. Of several nodes, the one with the first cause is reported. */
enum cause {
    CAUSE_FORMAT_LEVEL,
    CAUSE_FULL,
    CAUSE_BAD_DISK,
    CAUSE_UNREACHABLE,
    CAUSE_DRAINING,
    CAUSE_NEVER_SEEN, /* its zone is unknown */
    CAUSE_NO_NODE,
};

static enum cause cause_of(const struct plan_node *n) {
    if (n->bad_disk) /* a bad disk also drains its node */
        return CAUSE_BAD_DISK;
    if (n->draining)
        return CAUSE_DRAINING;
    if (!n->alive)
        return n->zone.len > 0 ? CAUSE_UNREACHABLE : CAUSE_NEVER_SEEN;
    return n->full ? CAUSE_FULL : CAUSE_FORMAT_LEVEL;
}

#define NEEDS_ZONES "new partitions need three zones, but "

static const char *const CAUSE_TEXTS[] = {
    [CAUSE_FORMAT_LEVEL] =
        NEEDS_ZONES "only 64 stores get replicas below format level 3; run tercet upgrade finalize",
    [CAUSE_FULL] = NEEDS_ZONES "a node's disk is nearly full (--disk-no-replicas-permille, "
                               "--node-min-free-bytes); free disk space, or add a node to its zone",
    [CAUSE_BAD_DISK] = NEEDS_ZONES
    "a node's disk is slow or has write errors; replace the disk, or add a node to its zone",
    [CAUSE_UNREACHABLE] = NEEDS_ZONES "a node is unreachable; start it, or add a node to its zone",
    [CAUSE_DRAINING] =
        NEEDS_ZONES "a node is draining; add a node to its zone, or run tercet drain NODE --cancel",
    [CAUSE_NEVER_SEEN] =
        NEEDS_ZONES "a configured node has never responded; start it, or correct --storage",
    [CAUSE_NO_NODE] = NEEDS_ZONES "the cluster has fewer; add a storage node in another zone",
};

/* `chosen` has one node of each usable zone, followed by PLAN_NODE_NONE. */
static void explain_halt(const struct plan_snapshot *s, const uint32_t *chosen,
                         struct plan_out *out) {
    enum cause first = CAUSE_NO_NODE;
    uint32_t count = 0;
    while (count < PLAN_REPLICAS_PER_GROUP && chosen[count] != PLAN_NODE_NONE)
        count++;
    out->halted_node = PLAN_NODE_NONE;
    for (uint32_t i = 0; i < s->node_count; i++)
        if (!zone_used(s, chosen, count, s->nodes[i].zone) && cause_of(&s->nodes[i]) < first) {
            first = cause_of(&s->nodes[i]);
            out->halted_node = i;
        }
    out->halted = CAUSE_TEXTS[first];
    out->unplaceable = true;
}

static bool is_placement(enum plan_action_type type) {
    return type == PLAN_PLACE || type == PLAN_PLACE_INDEX || type == PLAN_PLACE_MORE;
}

bool plan__pick_nodes(const struct plan_snapshot *s, struct plan_out *out, uint32_t *ret_nodes) {
    struct plan_placer placer;
    plan_placer_init(&placer, s);
    if (plan_placer_pick(&placer, ret_nodes))
        return true;
    explain_halt(s, ret_nodes, out);
    return false;
}

struct plan_action *plan__place(const struct plan_snapshot *s, struct plan_out *out,
                                enum plan_action_type type) {
    uint32_t places = 0, nodes[PLAN_REPLICAS_PER_GROUP] = {0};
    for (uint32_t i = 0; i < out->count; i++)
        places += is_placement(out->actions[i].type);
    if (places >= PLAN_PLACES_MAX + s->partition_count / PLAN_PLACES_SHARE ||
        !plan__pick_nodes(s, out, nodes))
        return NULL;
    return plan__add(out, type);
}
