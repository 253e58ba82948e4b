#include "sim/store/world.h"

#include "base/assert.h"
#include "base/crc32c.h"
#include "base/hash.h"
#include "base/minmax.h"
#include "engine/archive/segment.h"
#include "engine/store/store_stream.h"
#include "proto/bytes.h"

#include <inttypes.h>

/* The lower bits hold the first index and the group. */
#define READ_TOKEN ((uint64_t)1 << 59)

void world_capture_draw(struct world *w, struct index_schema *s) {
    struct world_captures *c = &w->captures;
    if (!w->swarm.captures)
        return;
    if (tc_prng_below(&c->prng, 2) < c->wanted_count)
        memmove(c->wanted, c->wanted + 1, --c->wanted_count * sizeof c->wanted[0]);
    else
        c->wanted[c->wanted_count++] =
            (struct index_capture){++c->last_id, tc_prng_chance(&c->prng, 2, 3)};
    memcpy(s->captures, c->wanted, sizeof c->wanted);
    s->capture_count = c->wanted_count;
}

/* Reading ends with the clients, so that the final scrub markers archive all that was read. */
void world_capture_read_next(struct world *w) {
    struct tc_prng *p = &w->captures.prng;
    const uint32_t group = (uint32_t)tc_prng_below(p, w->group_count);
    const struct world_group *g = &w->groups[group];
    struct world_node *n = &w->nodes[g->nodes[tc_prng_below(p, g->count)]];
    Tercet__Pb__ReadLogRequest req = TERCET__PB__READ_LOG_REQUEST__INIT;
    if (w->clients[0].idle)
        return;
    world_push(w, tc_prng_between(p, 1, 30) * WORLD_MS_NS, EVENT_READ_LOG, 0, 0, NULL);
    if (n->store == NULL || n->paused_until_ns > w->now_ns)
        return;
    const uint64_t end = g->reported + 2, back = tc_prng_chance(p, 1, 4) ? end : min_u64(end, 8);
    req.group_id = g->group_id;
    req.first = end - tc_prng_below(p, back + 1);
    req.max_bytes = 1u << tc_prng_below(p, 17);
    req.leader_only = tc_prng_chance(p, 1, 8);
    world_node_set_clock(n);
    store_read_log(n->store, READ_TOKEN | req.first * WORLD_GROUPS_MAX | group, &req);
    world_node_pump(n);
}

bool world_capture_owns(uint64_t token) {
    return token / READ_TOKEN == 1;
}

/* The chain hash of the page's last entry vouches for all of them. */
static void check_page(struct world *w, uint32_t group, uint64_t first,
                       const Tercet__Pb__ReadLogReply *m) {
    struct world_log_claim end = {.group = group, .index = first - 1, .chain = m->chain_before};
    struct tc_slice rest = proto_slice(m->entries);
    struct archive_entry e;
    bool valid = (rest.len > 0) == (first != 0 && first <= m->last);
    while (valid && archive_entry_next(&rest, &e)) {
        const struct paxos_entry header = archive_entry_header(&e);
        end.chain = paxos_chain(w->groups[group].group_id, end.chain, &header);
        end.index++;
        valid = e.index == end.index && e.index <= m->last && e.chain == end.chain &&
                e.body_crc == tc_crc32c(0, e.body.data, e.body.len);
    }
    if (!valid || rest.len > 0)
        world_fail(w, "ReadLog: group %u returned a wrong page from %" PRIu64, group, first);
    if (m->entries.len > 0)
        tc_buf_append(&w->captures.claims, &end, sizeof end);
}

void world_capture_reply(struct world *w, const struct store_effect *e) {
    const uint32_t group = (uint32_t)(e->token % WORLD_GROUPS_MAX);
    const uint64_t first = (e->token - READ_TOKEN) / WORLD_GROUPS_MAX;
    if (e->err != TC_OK && e->err != TC_ESTALE)
        return;
    Tercet__Pb__ReadLogReply *m =
        tercet__pb__read_log_reply__unpack(NULL, e->payload.len, e->payload.data);
    TC_ASSERT(m != NULL);
    const struct world_log_claim last = {.group = group,
                                         .index = m->last,
                                         .chain = m->last_chain,
                                         .has_row = true,
                                         .row_hash = tc_hash64(proto_slice(m->capture_row), 0)};
    tc_buf_append(&w->captures.claims, &last, sizeof last);
    if (e->err == TC_OK)
        check_page(w, group, first, m);
    else if (w->archives[group].count > 0 && first > w->archives[group].count)
        world_fail(w, "ReadLog: entry %" PRIu64 " of group %u is trimmed but not archived", first,
                   group);
    tercet__pb__read_log_reply__free_unpacked(m, NULL);
}
