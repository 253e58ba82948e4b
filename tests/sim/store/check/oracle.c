/* The oracle records when each index was reported, which gives a lower bound for every later strong
 * read. An index counts as known as soon as its response leaves the node, because it could arrive
 * immediately.
 *
 * The oracle also sends a strong read directly to a random node every few milliseconds, bypassing
 * the network. This detects a node that still serves reads after a newer leader exists. */
#include "sim/store/world.h"

#include "base/assert.h"
#include "proto/bytes.h"

#define ORACLE_TOKEN ((uint64_t)1 << 62)

void world_oracle_record(struct world *w, uint32_t group, enum world_kind kind, tc_err err,
                         uint64_t index) {
    struct world_group *g = &w->groups[group];
    bool strong = kind != OP_GET_EVENTUAL && kind != OP_RANGE_EVENTUAL;
    if (err != TC_OK || !strong || index <= g->reported)
        return;
    g->reported = index;
    struct world_reported t = {.at_ns = w->now_ns, .index = index};
    tc_buf_append(&g->history, &t, sizeof t);
}

uint64_t world_oracle_reported(const struct world_group *g, uint64_t at_ns) {
    const struct world_reported *t = (const struct world_reported *)(const void *)g->history.data;
    size_t lo = 0, hi = g->history.len / sizeof *t;
    while (lo < hi) {
        size_t mid = lo + (hi - lo) / 2;
        if (t[mid].at_ns <= at_ns)
            lo = mid + 1;
        else
            hi = mid;
    }
    return lo > 0 ? t[lo - 1].index : 0;
}

bool world_oracle_owns(uint64_t token) {
    return (token & ORACLE_TOKEN) != 0;
}

void world_oracle_reply(struct world *w, const struct store_effect *e) {
    uint32_t group = (uint32_t)(e->token % WORLD_GROUPS_MAX);
    uint32_t key = (uint32_t)(e->token / WORLD_GROUPS_MAX % WORLD_GROUPS_MAX);
    if (e->err != TC_OK)
        return;
    uint64_t reported = world_split_reported(w, w->groups[group].root, key);
    Tercet__Pb__ItemReply *m =
        tercet__pb__item_reply__unpack(NULL, e->payload.len, e->payload.data);
    TC_ASSERT(m != NULL);
    if (m->index < reported)
        world_fail(w,
                   "lease oracle: a strong read of group %u is served at index %lu, but %lu was "
                   "already reported",
                   group, (unsigned long)m->index, (unsigned long)reported);
    world_oracle_record(w, group, OP_GET, TC_OK, m->index);
    tercet__pb__item_reply__free_unpacked(m, NULL);
}

void world_oracle_next(struct world *w) {
    uint32_t group = (uint32_t)tc_prng_below(&w->streams.oracle, w->group_count);
    struct world_group *g = &w->groups[group];
    struct world_node *n = &w->nodes[g->nodes[tc_prng_below(&w->streams.oracle, g->count)]];
    world_push(w, tc_prng_between(&w->streams.oracle, 1, 10) * WORLD_MS_NS, EVENT_ORACLE, 0, 0,
               NULL);
    if (n->store == NULL || n->paused_until_ns > w->now_ns)
        return;
    uint32_t k = g->from + (uint32_t)tc_prng_below(&w->streams.oracle, g->to - g->from);
    world_oracle_send(n, group, k);
    world_node_pump(n);
}

void world_oracle_send(struct world_node *n, uint32_t group, uint32_t k) {
    struct world *w = n->w;
    struct world_group *g = &w->groups[group];
    struct tc_buf *key = &g->keys[k];
    Tercet__Pb__ItemRequest req = TERCET__PB__ITEM_REQUEST__INIT;
    req.group_id = g->group_id;
    req.epoch = w->swarm.epochs_change ? 0 : g->epoch;
    req.op = TERCET__PB__ITEM_OP__ITEM_GET;
    req.consistent = true;
    req.key = (ProtobufCBinaryData){.len = key->len, .data = key->data};
    world_node_set_clock(n);
    store_item_request_take(n->store, ORACLE_TOKEN | k * WORLD_GROUPS_MAX | group,
                            (Tercet__Pb__ItemRequest *)proto_dup(&req.base));
}
