#include "sim/store/faults/slow_reads.h"

#include "engine/store/store_private.h"
#include "sim/store/world.h"

enum {
    HOT = 0,
    COLD = 1,
    HANG_MS = 3000,
    STEP_MS = 20,
    SETTLE_MS = 3000,
};

void world_slow_reads_adjust(struct world_swarm *s) {
    const struct store_options usual = store_options_default();
    memset(s->faults, 0, sizeof s->faults);
    s->net.drop_ppm = s->net.late_ppm = 0;
    s->slow_disks = s->versions = s->moves = s->outages = false;
    s->groups = 2;
    s->store.readers = 8;
    s->store.lease_ms = usual.lease_ms;
    s->store.cache_bytes = usual.cache_bytes;
    s->store.rest_ms = usual.rest_ms;
    s->store.runs_from_bytes = usual.runs_from_bytes; /* a new run would make the hot items cold */
    s->store.checkpoint_ms = 100;
    s->store.checkpoint_bytes = 1;
}

static uint64_t count_elections(const struct world *w) {
    uint64_t count = 0;
    for (uint32_t i = 0; i < w->swarm.nodes; i++)
        count +=
            w->nodes[i].store->counters.elections + w->nodes[i].store->counters.elections_by_choice;
    return count;
}

/* Drop the clean pages of the cold group, as the traffic of a large table would. */
static void evict_cold_group(struct world *w) {
    for (uint32_t i = 0; i < w->swarm.nodes; i++) {
        struct replica *r = store__find(w->nodes[i].store, w->groups[COLD].group_id);
        for (int twice = 0; twice < 2 && r->jobs_out == 0; twice++)
            lsm_unload_if_idle(r->tree);
    }
}

/* Send a strong read to every node, and return how many were served at once. */
static uint64_t read_everywhere(struct world *w, uint32_t group, uint32_t key) {
    uint64_t served = 0;
    for (uint32_t i = 0; i < w->swarm.nodes && !w->failed; i++) {
        struct world_node *n = &w->nodes[i];
        uint64_t before = n->store->counters.gets;
        world_oracle_send(n, group, key);
        served += n->store->counters.gets - before;
        world_node_pump(n);
    }
    return served;
}

static void set_clients_idle(struct world *w, bool idle) {
    for (uint32_t i = 0; i < w->swarm.clients; i++)
        w->clients[i].idle = idle;
}

bool world_slow_reads_run(struct world *w) {
    uint64_t elections = count_elections(w), delayed = 0;
    set_clients_idle(w, true);
    world_run_ms(w, SETTLE_MS); /* until all pages are checkpointed */
    set_clients_idle(w, false);
    w->reads_hang_until_ns = w->now_ns + (uint64_t)HANG_MS * WORLD_MS_NS;
    for (uint32_t step = 0; w->now_ns < w->reads_hang_until_ns && !w->failed; step++) {
        evict_cold_group(w);
        delayed += read_everywhere(w, COLD, step % w->swarm.keys) == 0;
        if (read_everywhere(w, HOT, step % w->swarm.keys) != 1)
            world_fail(w, "a cached item was not served while the reads of another group hung");
        world_run_ms(w, STEP_MS);
    }
    world_run_ms(w, SETTLE_MS);
    if (!w->failed && delayed == 0)
        world_fail(w, "no read of the cold group had to wait");
    if (!w->failed && count_elections(w) != elections)
        world_fail(w, "hanging reads caused an election");
    return true;
}
