/* Sums up the space and weight of each node, disk and zone. */
#include "core/plan/usage.h"

#include "base/minmax.h"
#include "core/plan/balance.h"
#include "core/plan/heal.h"
#include "core/plan/plan_private.h"

/* Large values lose their low bits, so that the product cannot overflow. */
static int64_t billionths(uint64_t part, uint64_t whole) {
    for (; whole > UINT32_MAX; whole >>= 1)
        part >>= 1;
    return whole ? (int64_t)(min_u64(part, 2 * whole) * 1000 * PLAN_PERMILLE / whole) : 0;
}

int64_t plan_disk_share(const struct plan_node *n, uint64_t bytes) {
    return billionths(bytes, n->disk_bytes);
}

int64_t plan_disk_used(const struct plan_node *n) {
    return n->free_bytes < n->disk_bytes ? plan_disk_share(n, n->disk_bytes - n->free_bytes) : 0;
}

static void note_deletions(struct plan_disk_history *h, uint64_t used, uint64_t now_ns) {
    const uint64_t freed = h->used_bytes - min_u64(used, h->used_bytes);
    const uint64_t due = h->deleted_bytes + (now_ns < h->freed_ns ? h->unfreed_bytes : 0);
    if (h->deleted_bytes > 0)
        h->freed_ns = now_ns + PLAN_FREE_MS * UINT64_C(1000000);
    h->unfreed_bytes = due - min_u64(freed, due);
    h->deleted_bytes = 0;
    h->used_bytes = used;
}

void plan_disk_note(struct plan_disk_history *h, struct plan_node *n, uint64_t now_ns) {
    if (n->disk_bytes == 0)
        return;
    const uint64_t used = n->disk_bytes - min_u64(n->free_bytes, n->disk_bytes);
    note_deletions(h, used, now_ns);
    if (now_ns >= h->end_ns) {
        h->previous = h->end_ns ? h->current : used;
        h->current = used;
        h->end_ns = now_ns + PLAN_GROWTH_MS * UINT64_C(1000000);
    }
    h->current = min_u64(h->current, used);
    n->grown_bytes = used - min_u64(h->current, h->previous);
}

int64_t plan_weight(uint32_t replica_count, uint64_t provisioned) {
    return (int64_t)replica_count * PLAN_GROUP_LOAD + (int64_t)provisioned;
}

static void join_zone(struct plan_usage *u, uint32_t node) {
    const struct plan_node *nodes = u->s->nodes;
    uint32_t z = 0;
    while (z < u->zone_count && !tc_slice_eq(nodes[u->zones[z].first].zone, nodes[node].zone))
        z++;
    if (z == u->zone_count)
        u->zones[u->zone_count++] = (struct plan_zone_usage){
            .first = PLAN_NODE_NONE, .emptiest = INT64_MAX / 2, .lightest = INT64_MAX / 2};
    u->nodes[node].zone = z;
    u->nodes[node].next = u->zones[z].first;
    u->zones[z].first = node;
}

/* Return the first node that was seen with this node's disk and zone. `slots` is a hash set of 1 +
 * node index, with two slots per node. */
static uint32_t find_disk(const struct plan_usage *u, uint16_t *slots, uint32_t node) {
    const uint64_t id = u->s->nodes[node].disk_id, size = 2 * (uint64_t)u->s->node_count;
    uint64_t at = id % size;
    if (id == 0)
        return node;
    for (; slots[at] != 0; at = (at + 1) % size) {
        const uint32_t other = slots[at] - 1u;
        if (u->s->nodes[other].disk_id == id && u->nodes[other].zone == u->nodes[node].zone)
            return other;
    }
    slots[at] = (uint16_t)(node + 1);
    return node;
}

static void add_node(struct plan_usage *u, uint16_t *slots, uint32_t node) {
    const struct plan_node *n = &u->s->nodes[node];
    const struct plan_holdings *held = &n->holdings;
    const int64_t weight = plan_weight(n->replica_count, held->provisioned);
    u->nodes[node] =
        (struct plan_node_usage){.zone = PLAN_NODE_NONE,
                                 .disk = node,
                                 .space = {plan_disk_used(n), plan_disk_used(n)},
                                 .weight = {weight - (int64_t)held->leaving_weight, weight},
                                 .work = n->rest.replica_weight};
    if (!n->alive || n->draining)
        return;
    join_zone(u, node);
    u->nodes[node].disk = find_disk(u, slots, node);
    u->nodes[u->nodes[node].disk].disk_replicas += n->replica_count;
    struct plan_range *space = &u->nodes[u->nodes[node].disk].space;
    space->low -= plan_disk_share(n, held->leaving_bytes);
    space->high += plan_disk_share(n, held->arriving_bytes);
}

static void add_work(struct plan_usage *u, const struct plan_group *g) {
    for (uint32_t i = 0; i < g->member_count; i++) {
        const struct plan_member *m = &g->members[i];
        if (m->node_index != PLAN_NODE_NONE)
            u->nodes[m->node_index].work +=
                plan_replica_weight(g->load, m->replica_id == g->leader_replica_id);
    }
}

static void note_extremes(const struct plan_usage *u, struct plan_zone_usage *z, uint32_t node) {
    const struct plan_range space = plan_usage_space(u, node);
    if (space.low > z->fullest)
        z->fullest = space.low;
    if (!plan__accepts_replicas(u->s, node))
        return;
    if (u->s->nodes[node].disk_bytes > 0 && space.high < z->emptiest)
        z->emptiest = space.high;
    if (u->nodes[node].weight.high < z->lightest)
        z->lightest = u->nodes[node].weight.high;
}

static void measure_zone(const struct plan_usage *u, struct plan_zone_usage *z) {
    uint64_t size = 0, used = 0;
    int64_t weight = 0, count = 0;
    for (uint32_t i = z->first; i != PLAN_NODE_NONE; i = u->nodes[i].next) {
        const struct plan_node *n = &u->s->nodes[i];
        if (u->nodes[i].disk == i) {
            size += n->disk_bytes;
            used += n->disk_bytes - min_u64(n->free_bytes, n->disk_bytes);
        }
        weight += u->nodes[i].weight.high;
        count++;
        z->copying = z->copying || n->holdings.arriving_bytes >= PLAN_SMALL_BYTES;
        note_extremes(u, z, i);
    }
    z->mean_space = billionths(used, size);
    z->mean_weight = count > 0 ? weight / count : 0;
}

void plan_usage_init(struct plan_usage *u, const struct plan_snapshot *s) {
    uint16_t slots[2 * PLAN_NODES_MAX];
    uint32_t busy = 0, count = 0;
    memset(slots, 0, 2 * sizeof slots[0] * s->node_count);
    u->s = s;
    u->zone_count = 0;
    for (uint32_t i = s->node_count; i-- > 0;) {
        add_node(u, slots, i);
        busy += u->nodes[i].zone != PLAN_NODE_NONE ? s->nodes[i].busy : 0;
        count += u->nodes[i].zone != PLAN_NODE_NONE;
    }
    u->mean_busy = count ? (int64_t)busy / count : 0;
    for (uint32_t i = 0; i < s->group_count; i++)
        add_work(u, &s->groups[i]);
    for (uint32_t i = 0; i < u->zone_count; i++)
        measure_zone(u, &u->zones[i]);
}

void plan_usage_add(struct plan_usage *u, const struct plan_cargo *c, uint32_t to) {
    u->nodes[u->nodes[to].disk].space.high += plan_disk_share(&u->s->nodes[to], c->bytes);
    u->nodes[to].weight.high += plan_weight(1, c->provisioned);
    if (u->nodes[to].zone != PLAN_NODE_NONE && c->bytes >= PLAN_SMALL_BYTES)
        u->zones[u->nodes[to].zone].copying = true;
    if (c->from == PLAN_NODE_NONE)
        return;
    u->nodes[u->nodes[c->from].disk].space.low -= plan_disk_share(&u->s->nodes[c->from], c->bytes);
    u->nodes[c->from].weight.low -= plan_weight(1, c->provisioned);
}
