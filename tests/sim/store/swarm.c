/* Draws the swarm of a seed. Each feature has its own random stream, so adding a feature does not
 * change the draws of the others. */
#include "sim/store/world.h"

#include "core/cluster/format_levels.h"
#include "engine/system/system.h"

static void draw_net(struct tc_prng *p, struct sim_net_options *n) {
    static const uint32_t drop_ppm[] = {0, 1000, 20000, 100000};
    static const uint64_t delay_max_ns[] = {500000, 3000000, 20000000};
    n->delay_min_ns = 50000;
    n->delay_max_ns = delay_max_ns[tc_prng_below(p, 3)];
    n->drop_ppm = drop_ppm[tc_prng_below(p, 4)];
    n->duplicate_ppm = drop_ppm[tc_prng_below(p, 3)];
    n->late_ppm = drop_ppm[tc_prng_below(p, 3)];
    n->late_min_ns = 50000000;
    n->late_max_ns = 3000000000;
}

static void draw_store(struct tc_prng *p, struct store_options *o) {
    static const uint64_t lease_ms[] = {150, 300, 1000};
    static const uint64_t checkpoint_ms[] = {100, 1000, 5000};
    static const uint64_t age_ms[] = {50, 500, 2000};
    *o = store_options_default();
    o->segment_bytes = 4u << 20;
    o->wal_max_bytes = 64u << 20;
    o->cache_bytes = tc_prng_chance(p, 1, 2) ? 256u << 10 : 4u << 20;
    o->checkpoint_ms = checkpoint_ms[tc_prng_below(p, 3)];
    o->checkpoint_bytes = tc_prng_chance(p, 1, 3) ? 64u << 10 : 8u << 20;
    o->segment_age_ms = age_ms[tc_prng_below(p, 3)];
    o->segment_offer_bytes = 64u << 10;
    o->lease_ms = lease_ms[tc_prng_below(p, 3)];
}

static void draw_load(struct tc_prng *p, struct world_swarm *s) {
    static const uint32_t value_bytes[] = {8, 200, 3000, 60000};
    s->clients = (uint32_t)tc_prng_between(p, 2, WORLD_CLIENTS_MAX);
    s->keys = (uint32_t)tc_prng_between(p, 2, WORLD_KEYS_MAX);
    s->groups = (uint32_t)tc_prng_between(p, 1, WORLD_ROOTS_MAX);
    s->nodes = tc_prng_chance(p, 1, 4) ? 5 : 3;
    s->victim = (uint32_t)tc_prng_below(p, s->nodes);
    s->think_ns = tc_prng_between(p, 1, 60) * WORLD_MS_NS;
    s->value_bytes_max = value_bytes[tc_prng_below(p, 4)];
}

/* Rot and disk errors are disabled, because together with a lost disk they can lose data
 * permanently. */
static void draw_reshape(uint64_t seed, struct world_swarm *s) {
    static const uint64_t dead_ms[] = {600, 1200, 2500};
    struct tc_prng prng = sim_stream(seed, "swarm reshape", 0);
    s->store.dead_ms = 0;
    if (seed % 3 != 0) /* --seed 3 --stride 3 runs only these seeds */
        return;
    s->reshape = true;
    s->nodes = tc_prng_chance(&prng, 1, 2) ? 6 : 5;
    s->victim %= s->nodes;
    s->heals_per_node = (uint32_t)tc_prng_between(&prng, 1, 3);
    s->store.dead_ms = dead_ms[tc_prng_below(&prng, 3)];
    s->store.learner_orphan_ms = tc_prng_between(&prng, 3000, 9000);
    s->faults[FAULT_ROT] = s->faults[FAULT_DISK] = s->faults[FAULT_TREE] = false;
    s->strands = tc_prng_chance(&prng, 1, 4);
    if (s->strands) {
        s->store.archive_required = true;
        s->safety_ns = 90000 * (uint64_t)WORLD_MS_NS;
        if (s->value_bytes_max > 3000)
            s->value_bytes_max = 3000;
    }
    if (s->safety_ns < 20000 * (uint64_t)WORLD_MS_NS)
        s->safety_ns = 20000 * (uint64_t)WORLD_MS_NS;
}

/* Half of these seeds have no spare store, so the missing replica must be created on its original
 * node. */
static void draw_missing_replica(uint64_t seed, struct world_swarm *s) {
    struct tc_prng p = sim_stream(seed, "swarm unmade", 0);
    if (!s->reshape || s->strands || !tc_prng_chance(&p, 1, 3))
        return;
    s->missing_replica = true;
    if (tc_prng_chance(&p, 1, 2))
        s->nodes = 3;
    s->victim %= s->nodes;
}

static void draw_splits(uint64_t seed, struct world_swarm *s) {
    struct tc_prng p = sim_stream(seed, "swarm splits", 0);
    if (s->reshape || tc_prng_chance(&p, 1, 3))
        return;
    s->splits = (uint32_t)tc_prng_between(&p, 1, WORLD_SPLITS_MAX);
    if (s->groups == 1)
        s->groups = 2; /* the first is the system group, which is never split */
    s->split_every_ns = tc_prng_between(&p, 200, 3000) * WORLD_MS_NS;
    if (!tc_prng_chance(&p, 2, 3))
        return;
    s->merging = true;
    s->merges = (uint32_t)tc_prng_between(&p, 3, WORLD_MERGES_MAX);
    s->keys = (uint32_t)tc_prng_between(&p, 6, WORLD_KEYS_MAX);
    s->splits = (uint32_t)tc_prng_between(&p, 2, WORLD_SPLITS_MAX + 4);
    s->split_every_ns /= 4; /* splits and merges share this timer */
}

/* Groups split and merge while their members change. These runs are longer, because a child's
 * members cannot change for 30 s (request deduplication). */
static void draw_mixed(uint64_t seed, struct world_swarm *s) {
    struct tc_prng p = sim_stream(seed, "swarm mixed", 0);
    bool spare =
        s->nodes > 3; /* needed because a store that failed twice accepts no replica for a day */
    if (!s->reshape || s->strands || !spare || !tc_prng_chance(&p, 1, 2))
        return;
    s->splits = (uint32_t)tc_prng_between(&p, 1, 3);
    s->split_every_ns = tc_prng_between(&p, 500, 4000) * WORLD_MS_NS;
    s->safety_ns = tc_prng_between(&p, 20000, 70000) * WORLD_MS_NS;
    if (s->groups == 1)
        s->groups = 2; /* the first is the system group, which is never split */
    if (s->keys < 4)
        s->keys = 4;
    if (s->value_bytes_max > 3000)
        s->value_bytes_max = 3000;
    if (!tc_prng_chance(&p, 1, 2))
        return;
    s->merging = true;
    s->merges = (uint32_t)tc_prng_between(&p, 1, 3);
    s->splits++;
}

/* Not combined with a missing replica: without a spare store, every store must be able to accept
 * one. */
static void draw_disks(uint64_t seed, struct world_swarm *s) {
    struct tc_prng p = sim_stream(seed, "swarm disks", 0);
    if (s->strands || s->missing_replica || !tc_prng_chance(&p, 1, 3))
        return;
    uint64_t which = tc_prng_between(&p, 1, 3);
    s->full_disks = which != 2;
    s->slow_disks = which != 1;
    if (s->full_disks)
        s->store.disk.ample_bytes = UINT64_MAX;
    if (!s->slow_disks)
        return;
    s->store.disk.slow_write_ns = 100 * (uint64_t)WORLD_MS_NS;
    s->store.disk.slow_window_ns = tc_prng_between(&p, 500, 2000) * WORLD_MS_NS;
    s->store.disk.slow_drain_ns = tc_prng_between(&p, 1000, 4000) * WORLD_MS_NS;
    if (s->safety_ns < 20000 * (uint64_t)WORLD_MS_NS)
        s->safety_ns = 20000 * (uint64_t)WORLD_MS_NS;
}

/* Not combined with a stranded group, which takes long enough without an index. */
static void draw_index(uint64_t seed, struct world_swarm *s) {
    struct tc_prng p = sim_stream(seed, "swarm index", 0);
    if (s->strands || seed % 4 != 2) /* --seed 2 --stride 4 runs only these seeds */
        return;
    s->indexed = true;
    s->store.tombstone_ms =
        tc_prng_chance(&p, 1, 2) ? 15000 : 900000; /* longer than any message delay */
    if (s->groups < 2)
        s->groups = 2; /* the first is the system group */
    if (tc_prng_chance(&p, 1, 2))
        s->index_at_ns = tc_prng_between(&p, 500, 6000) * WORLD_MS_NS;
}

/* Tables with a local index and expiry times. */
static void draw_derived(uint64_t seed, struct world_swarm *s) {
    if (s->strands || seed % 4 != 0) /* --seed 4 --stride 4 runs only these seeds */
        return;
    s->derived_rows = true;
    if (s->groups < 2)
        s->groups = 2; /* the first is the system group */
}

/* A wrong clock matters where items expire or where hybrid time orders index rows. The other clocks
 * do not jump, so that hybrid times can be compared with the true time. */
static void draw_clocks(uint64_t seed, struct world_swarm *s) {
    struct tc_prng p = sim_stream(seed, "swarm clocks", 0);
    if ((!s->derived_rows && !s->indexed) || !tc_prng_chance(&p, 1, 2))
        return;
    s->clocks = true;
    s->faults[FAULT_WALL] = false;
}

/* Nodes restart at other addresses, sometimes all together. */
static void draw_moves(uint64_t seed, struct world_swarm *s) {
    if (s->strands || seed % 5 != 1) /* --seed 1 --stride 5 runs only these seeds */
        return;
    s->moves = true;
    s->faults[FAULT_KILL] = s->faults[FAULT_ALL] = true;
}

/* A rolling upgrade that never ends. --seed 1 --stride 3 runs only these seeds. */
static void draw_versions(uint64_t seed, struct world_swarm *s) {
    s->versions = seed % 3 == 1;
    s->format_level = s->versions ? 1 : FORMAT_LEVEL_NEWEST;
}

/* The smallest limit gives every replica sorted runs, and the largest gives none any. With slow
 * compactions, runs pile up until the replicas wait. */
static void draw_runs(uint64_t seed, struct world_swarm *s) {
    static const uint64_t from_bytes[] = {1, 1, 96u << 10, 256u << 10, 1u << 30};
    static const uint64_t step_ms[] = {5, 50, 50, 1500};
    struct tc_prng p = sim_stream(seed, "swarm runs", 0);
    s->store.runs_from_bytes = from_bytes[tc_prng_below(&p, 5)];
    s->compaction_max_ns = step_ms[tc_prng_below(&p, 4)] * WORLD_MS_NS;
}

/* Not combined with the features that compare times with the true time. */
static void draw_outages(uint64_t seed, struct world_swarm *s) {
    struct tc_prng p = sim_stream(seed, "swarm outages", 0);
    s->outages = !s->derived_rows && !s->indexed && tc_prng_chance(&p, 1, 2);
}

/* A third of the seeds have no room for clean pages, so that nearly every request misses. */
static void draw_reads(uint64_t seed, struct world_swarm *s) {
    static const uint32_t readers[] = {1, 4, WORLD_READERS_MAX};
    static const uint64_t read_ns[] = {200000, 2000000, 10000000};
    struct tc_prng p = sim_stream(seed, "swarm reads", 0);
    s->store.readers = readers[tc_prng_below(&p, 3)];
    s->read_max_ns = read_ns[tc_prng_below(&p, 3)];
    if (tc_prng_chance(&p, 2, 3))
        s->store.slice_bytes = tc_prng_between(&p, 1, 500);
    if (tc_prng_chance(&p, 1, 3))
        s->store.cache_bytes = 16u << 10;
}

/* Below format level 3, the captures in the schemas must have no effect. */
static void draw_captures(uint64_t seed, struct world_swarm *s) {
    struct tc_prng p = sim_stream(seed, "swarm captures", 0);
    s->captures = (s->derived_rows || s->indexed) && tc_prng_chance(&p, 2, 3);
    if (tc_prng_chance(&p, 2, 3))
        s->store.shard_age_ms = tc_prng_between(&p, 1000, 8000);
    if (s->captures && tc_prng_chance(&p, 1, 2))
        s->store.wal_cache_bytes = 0;
}

struct world_swarm world_swarm_draw(uint64_t seed) {
    struct tc_prng prng = sim_stream(seed, "swarm", 0);
    struct tc_prng *p = &prng;
    struct world_swarm s = {0};
    draw_load(p, &s);
    draw_net(p, &s.net);
    draw_store(p, &s.store);
    s.store.wal_cache_bytes = seed % 2 ? 0 : s.store.wal_cache_bytes; /* 0: read the disk */
    s.store.rest_ms = seed % 4 < 2 ? 200 : s.store.rest_ms; /* idle B-trees close sooner */
    s.store.files_max = seed % 5 < 2 ? 1 : 0;
    bool is_long = tc_prng_chance(p, 1, 5); /* long enough for logs to be trimmed */
    s.safety_ns = (is_long ? 60000 : tc_prng_between(p, 4000, 12000)) * (uint64_t)WORLD_MS_NS;
    s.fault_every_ns = tc_prng_between(p, 100, is_long ? 4000 : 1500) * WORLD_MS_NS;
    if (is_long && s.value_bytes_max > 3000)
        s.value_bytes_max = 3000;
    s.batch_min_ns = 50000;
    s.batch_max_ns = tc_prng_chance(p, 1, 2) ? 2000000 : 15000000;
    s.job_max_ns = tc_prng_between(p, 1, 200) * WORLD_MS_NS;
    s.drift_ppm = tc_prng_chance(p, 1, 2) ? 9000 : 100;
    for (int i = 0; i < FAULT_KINDS; i++)
        s.faults[i] = tc_prng_chance(p, 2, 3);
    s.stale_max_ns = 1030 * (uint64_t)WORLD_MS_NS + s.net.delay_max_ns;
    if (s.net.late_ppm)
        s.stale_max_ns += s.net.late_max_ns;
    if (s.faults[FAULT_PAUSE])
        s.stale_max_ns += 3 * s.store.lease_ms * WORLD_MS_NS;
    draw_reshape(seed, &s);
    draw_missing_replica(seed, &s);
    draw_splits(seed, &s);
    draw_mixed(seed, &s);
    draw_index(seed, &s);
    draw_derived(seed, &s);
    draw_disks(seed, &s);
    draw_clocks(seed, &s);
    draw_moves(seed, &s);
    draw_versions(seed, &s);
    draw_outages(seed, &s);
    draw_runs(seed, &s);
    draw_reads(seed, &s);
    draw_captures(seed, &s);
    s.epochs_change = s.reshape || s.derived_rows || s.index_at_ns != 0;
    return s;
}

void world_swarm_encrypt(struct world_swarm *s) {
    struct tc_prng p = sim_stream(s->safety_ns + s->fault_every_ns, "swarm encryption", 0);
    if (s->format_level < FORMAT_LEVEL_ENCRYPTION)
        return;
    s->rotate_every_ns = tc_prng_between(&p, s->safety_ns / 8, s->safety_ns * 3 / 4);
    s->starts_plain = tc_prng_chance(&p, 1, 2);
}
