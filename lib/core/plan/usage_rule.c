/* Decides whether there is a reason for a move. usage.h states the rule. */
#include "base/minmax.h"
#include "core/plan/balance.h"
#include "core/plan/heal.h"
#include "core/plan/plan_private.h"
#include "core/plan/usage.h"

enum {
    /* Nodes may differ by this weight, plus 1 / PLAN_EVEN_SHARE of the mean. */
    WEIGHT_SLACK = 32 * PLAN_GROUP_LOAD,
    /* Less urgent moves keep this distance from a reason to move for space. */
    SPACE_MARGIN = PLAN_SPACE_TOLERANCE / 3,
    LOAD_MARGIN = PLAN_BUSY / 10, /* likewise for utilization */
};

/* One quantity on the two nodes of a move. */
struct shift {
    int64_t from, to;
    int64_t from_after, to_after;
};

/* Neither node may pass the other's old value, which would make it the subject of further moves.
 * They may change places only if at most half of their difference remains. */
static bool narrows(struct shift x) {
    return x.to_after < x.from && x.from_after > x.to &&
           2 * (x.to_after - x.from_after) <= x.from - x.to;
}

static const struct plan_zone_usage *zone_of(const struct plan_usage *u, uint32_t node) {
    return &u->zones[u->nodes[node].zone];
}

/* ---- space */

static bool has_size(const struct plan_usage *u, uint32_t node) {
    return node != PLAN_NODE_NONE && u->s->nodes[node].disk_bytes > 0;
}

static bool shifts_space(const struct plan_usage *u, const struct plan_cargo *c, uint32_t to) {
    return c->bytes >= PLAN_SMALL_BYTES &&
           (c->from == PLAN_NODE_NONE || u->nodes[c->from].disk != u->nodes[to].disk);
}

/* The values of a disk of unknown size are 0. */
static struct shift space_shift(const struct plan_usage *u, const struct plan_cargo *c,
                                uint32_t to) {
    struct shift x = {.to = plan_usage_space(u, to).high};
    x.to_after = x.to + plan_disk_share(&u->s->nodes[to], c->bytes);
    if (has_size(u, c->from)) {
        x.from = plan_usage_space(u, c->from).low;
        x.from_after = x.from - plan_disk_share(&u->s->nodes[c->from], c->bytes);
    }
    return x;
}

bool plan_usage_overfills(const struct plan_usage *u, const struct plan_cargo *c, uint32_t to) {
    const struct shift x = space_shift(u, c, to);
    return shifts_space(u, c, to) && x.to_after > PLAN_FILLING - SPACE_MARGIN &&
           x.to_after > x.from_after;
}

/* A replica that moves from above the mean to below it need not move again. Other moves are made
 * one at a time. They are needed if a disk that cannot be balanced distorts the mean. */
static bool is_space_uneven(const struct plan_zone_usage *z, int64_t from, int64_t to) {
    return from - to > PLAN_SPACE_TOLERANCE &&
           (!z->copying || (from > z->mean_space && to < z->mean_space));
}

/* Return the usage without recent growth. A node that already rejects replicas cannot wait. */
static int64_t lasting_space(const struct plan_usage *u, uint32_t node) {
    const struct plan_node *disk = &u->s->nodes[u->nodes[node].disk];
    return plan_usage_space(u, node).low -
           (disk->full ? 0 : plan_disk_share(disk, disk->grown_bytes));
}

/* Moving replicas far below their disk's average size would shift much weight and little space, and
 * they would then move back for weight. A nearly full disk needs even that space. */
static bool frees_enough(const struct plan_usage *u, const struct plan_cargo *c) {
    const struct plan_node *n = &u->s->nodes[c->from];
    const int64_t share = plan_disk_share(n, c->bytes);
    return n->leads_not || share >= PLAN_PERMILLE ||
           share * u->nodes[u->nodes[c->from].disk].disk_replicas * PLAN_EVEN_SHARE >=
               plan_disk_used(n);
}

static bool evens_space(const struct plan_usage *u, const struct plan_cargo *c, uint32_t to) {
    const struct shift x = space_shift(u, c, to);
    return shifts_space(u, c, to) && has_size(u, to) &&
           is_space_uneven(zone_of(u, to), lasting_space(u, c->from), x.to) && narrows(x) &&
           frees_enough(u, c);
}

/* Return true if the move could give either disk a reason for a move in the other direction. */
static bool upsets_space(const struct plan_usage *u, const struct plan_cargo *c, uint32_t to) {
    const struct plan_zone_usage *z = zone_of(u, to);
    const struct shift x = space_shift(u, c, to);
    const int64_t margin = z->fullest - z->emptiest > PLAN_SPACE_TOLERANCE ? 0 : SPACE_MARGIN;
    return shifts_space(u, c, to) &&
           (x.to_after > z->mean_space + margin ||
            (has_size(u, c->from) && x.from_after < z->mean_space - margin));
}

/* ---- measured load */

/* Return the utilization that this work causes, judging by the replicas that the node has now. */
static int64_t cost_on(const struct plan_usage *u, uint32_t node, uint64_t work) {
    return u->s->nodes[node].busy * (int64_t)work / (int64_t)max_u64(u->nodes[node].work, work);
}

/* Return true if the move would add noticeable load, and leave the target nearly overloaded and
 * busier than the source is now. */
static bool upsets_load(const struct plan_usage *u, const struct plan_cargo *c, uint32_t to) {
    const uint64_t work = plan_replica_weight(c->load, u->s->nodes[to].in_leader_zone);
    const int64_t here = cost_on(u, c->from, work), there = cost_on(u, to, work);
    const int64_t part = here > there ? here : there, after = u->s->nodes[to].busy + part;
    return (c->load > 0 || 2 * part >= PLAN_RELIEF_MIN) && after >= PLAN_BUSY - LOAD_MARGIN &&
           after > u->s->nodes[c->from].busy && after * 200 > u->mean_busy * (200 + PLAN_BUSIER);
}

/* ---- weight */

/* The slack would leave a new node of a small cluster empty. It does not apply to a node with less
 * than half of its share, unless the replica is so small and idle that nothing would be gained. */
static bool is_weight_uneven(const struct plan_zone_usage *z, int64_t from, int64_t to,
                             bool in_use) {
    return from > z->mean_weight && to + PLAN_GROUP_LOAD <= z->mean_weight &&
           (from - to > WEIGHT_SLACK + z->mean_weight / PLAN_EVEN_SHARE ||
            (in_use && 2 * to < z->mean_weight));
}

/* Moves for space make the node with the larger disk the heavier one. That is no reason to move
 * data back, unless it has twice the weight that the sizes explain. */
static bool size_explains_weight(const struct plan_usage *u, const struct plan_cargo *c,
                                 uint32_t to) {
    const uint64_t here = u->s->nodes[c->from].disk_bytes, there = u->s->nodes[to].disk_bytes;
    return shifts_space(u, c, to) && has_size(u, to) && here > there + there / PLAN_EVEN_SHARE &&
           u->nodes[c->from].weight.low * plan_disk_share(&u->s->nodes[c->from], there) <
               2 * u->nodes[to].weight.high * 1000 * PLAN_PERMILLE;
}

static bool evens_weight(const struct plan_usage *u, const struct plan_cargo *c, uint32_t to) {
    const int64_t here = u->nodes[c->from].weight.low, there = u->nodes[to].weight.high;
    const int64_t weight = plan_weight(1, c->provisioned);
    const bool in_use =
        c->bytes >= PLAN_SMALL_BYTES || c->load > 0 || c->provisioned >= PLAN_GROUP_LOAD;
    return is_weight_uneven(zone_of(u, to), here, there, in_use) &&
           !size_explains_weight(u, c, to) &&
           narrows((struct shift){here, there, here - weight, there + weight});
}

/* ---- the rule */

enum plan_reason plan_usage_excess(const struct plan_usage *u, uint32_t node) {
    if (u->nodes[node].zone == PLAN_NODE_NONE)
        return PLAN_FOR_NOTHING;
    const struct plan_zone_usage *z = zone_of(u, node);
    const int64_t space = lasting_space(u, node);
    if (is_space_uneven(z, space, z->emptiest))
        return space >= PLAN_FILLING ? PLAN_FOR_FILLING : PLAN_FOR_SPACE;
    return is_weight_uneven(z, u->nodes[node].weight.low, z->lightest, /* in_use= */ true)
               ? PLAN_FOR_WEIGHT
               : PLAN_FOR_NOTHING;
}

enum plan_reason plan_usage_reason(const struct plan_usage *u, const struct plan_cargo *c,
                                   uint32_t to) {
    const bool for_space = evens_space(u, c, to);
    if (!(for_space || evens_weight(u, c, to)) || !plan__accepts_replicas(u->s, to) ||
        plan_usage_overfills(u, c, to))
        return PLAN_FOR_NOTHING;
    if (for_space && lasting_space(u, c->from) >= PLAN_FILLING)
        return PLAN_FOR_FILLING;
    if (upsets_load(u, c, to))
        return PLAN_FOR_NOTHING;
    if (for_space)
        return PLAN_FOR_SPACE;
    return upsets_space(u, c, to) ? PLAN_FOR_NOTHING : PLAN_FOR_WEIGHT;
}

enum plan_reason plan_usage_best_reason(const struct plan_usage *u, const struct plan_cargo *c) {
    const enum plan_reason limit = plan_usage_excess(u, c->from);
    enum plan_reason best = PLAN_FOR_NOTHING;
    if (limit == PLAN_FOR_NOTHING)
        return limit;
    for (uint32_t to = zone_of(u, c->from)->first; to != PLAN_NODE_NONE && best > limit;
         to = u->nodes[to].next) {
        const enum plan_reason reason = plan_usage_reason(u, c, to);
        best = reason < best ? reason : best;
    }
    return best;
}
