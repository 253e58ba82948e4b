/* Scrubbing under load and faults. Each replica reports its content vector at a scrub marker once
 * it reaches that index, and all vectors must be equal. */
#include "sim/store/world.h"

#include "base/probe.h"

enum {
    STEP_MS = 40,
    PATIENCE_MS = 4000, /* after this long, request a new marker */
    PAUSE_MS = 300,
};

void world_scrub_deinit(struct world_scrub *s) {
    tc_buf_deinit(&s->vector);
}

static void request_marker(struct world *w, uint32_t group, struct world_scrub *s) {
    const struct world_group *g = &w->groups[group];
    struct world_node *n = &w->nodes[g->nodes[tc_prng_below(&w->streams.scrub, g->count)]];
    if (n->store == NULL || n->paused_until_ns > w->now_ns)
        return;
    s->token = (uint64_t)1 << 63 | w->now_ns << 5 | group;
    s->asked_ns = w->now_ns;
    tc_buf_clear(&s->vector);
    world_node_set_clock(n);
    store_scrub_mark(n->store, s->token, g->group_id, /* unhurried= */ false);
    world_node_pump(n);
}

static void compare_vector(struct world *w, uint32_t group, struct world_scrub *s, uint64_t index,
                           uint32_t node) {
    struct tc_buf v = {0};
    uint64_t group_id = w->groups[group].group_id;
    if (w->nodes[node].store &&
        store_scrub_vector(w->nodes[node].store, group_id, index, &v) == TC_OK) {
        if (s->vector.len == 0) {
            tc_buf_append_slice(&s->vector, tc_buf_slice(&v));
            s->from = node;
        } else if (!tc_slice_eq(tc_buf_slice(&v), tc_buf_slice(&s->vector))) {
            world_fail(w, "I8: nodes %u and %u have different content of group %lu at index %lu",
                       s->from, node, (unsigned long)group_id, (unsigned long)index);
        } else if (s->from != node) {
            TC_PROBE("sim: a scrub under load compared two replicas");
            w->scrub_count++;
        }
    }
    tc_buf_deinit(&v);
}

void world_scrub_next(struct world *w, uint32_t group) {
    struct world_scrub *s = &w->scrubs[group];
    const struct world_group *g = &w->groups[group];
    const uint64_t *index = tc_map_get(&w->marks, tc_map_u64_key(&s->token));
    bool refused = index && *index == 0;
    uint64_t pause_ms = STEP_MS;
    if (w->calm)
        return; /* world_converge() takes over */
    if (s->token == 0) {
        request_marker(w, group, s);
    } else if (refused || w->now_ns > s->asked_ns + PATIENCE_MS * (uint64_t)WORLD_MS_NS) {
        s->token = 0;
        pause_ms = refused ? STEP_MS : PAUSE_MS;
    } else if (index) {
        for (uint32_t i = 0; i < g->count && !w->failed; i++)
            compare_vector(w, group, s, *index, g->nodes[i]);
    }
    world_push(w, pause_ms * WORLD_MS_NS, EVENT_SCRUB, group, 0, NULL);
}
