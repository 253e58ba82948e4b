/* Archivers and scrubbers run between any two of each other's calls to the object store. Every
 * confirmed entry must stay readable. TERCET_BUNDLE_SEEDS sets the number of runs. */
#include "world.h"

enum {
    STEPS = 3000,
    PAUSE_STEPS = 1000, /* enough for the bundles that a paused archiver knows to be deleted */
};

struct run {
    struct world *w;
    bool paused[WORLD_ARCHIVERS];
    int steps;
};

/* Read a group's log and store its tail as a segment, as a scrubber does before a snapshot. */
static void scrub(struct world *w, struct objstore *store, uint64_t group_id) {
    struct archive_tails *tails = archive_tails_new(store);
    struct archive_manifest m = {0};
    uint64_t chain = 0, acked = w->logs[group_id].acked;
    if (archive_log_load(store, tails, group_id, &m) == TC_OK) {
        assert_true(archive_manifest_last(&m, &chain) >= acked);
        if (archive_tail_store_segment(store, &m, /* compress= */ false) == TC_OK)
            TC_IGNORE(archive_manifest_store(store, &m));
    }
    archive_manifest_deinit(&m);
    archive_tails_free(tails);
}

static void act(struct world *w, size_t i) {
    struct tc_prng *p = &w->prng;
    uint64_t id = tc_prng_chance(p, 7, 8) ? i + 1 : 1 + tc_prng_below(p, WORLD_GROUPS);
    bool waits;
    if (tc_prng_chance(p, 1, 200))
        w->gates[i].left = tc_prng_below(p, 12);
    if (w->logs[id].committed + 2 < WORLD_LOG)
        TC_IGNORE(world_offer(w, i, id, 1 + tc_prng_below(p, 2), &waits));
    if (tc_prng_chance(p, 2, 3))
        TC_IGNORE(world_flush(w, i));
    if (tc_prng_chance(p, 1, 2))
        (void)world_maintain(w, i);
    if (tc_prng_chance(p, 1, 100))
        scrub(w, &w->gates[i].store, id);
    if (w->gates[i].left == 0 && tc_prng_chance(p, 1, 2))
        world_restart(w, i);
    else if (w->gates[i].left == 0)
        w->gates[i].left = UINT64_MAX;
}

static void step(struct run *r) {
    struct world *w = r->w;
    size_t i = tc_prng_below(&w->prng, WORLD_ARCHIVERS);
    if (r->paused[i] || r->steps == STEPS)
        return;
    if (++r->steps % 100 == 0)
        world_check(w, 1 + tc_prng_below(&w->prng, WORLD_GROUPS));
    w->now_ms += tc_prng_below(&w->prng, 600000);
    r->paused[i] = true;
    act(w, i);
    r->paused[i] = false;
}

static void run_others(void *user) {
    struct run *r = user;
    struct tc_prng *p = &r->w->prng;
    if (!tc_prng_chance(p, 1, 16))
        return;
    for (uint64_t n = tc_prng_chance(p, 1, 500) ? PAUSE_STEPS : tc_prng_below(p, 6); n > 0; n--)
        step(r);
}

void test_interleaved(void **state) {
    (void)state;
    const char *seeds = getenv("TERCET_BUNDLE_SEEDS");
    for (uint64_t seed = 1; seed <= (seeds ? strtoull(seeds, NULL, 10) : 1); seed++) {
        struct run r = {.w = world_new(seed)};
        if (seeds)
            print_message("seed %d\n", (int)seed);
        for (size_t i = 0; i < WORLD_ARCHIVERS; i++) {
            r.w->gates[i].before_call = run_others;
            r.w->gates[i].user = &r;
        }
        while (r.steps < STEPS)
            step(&r);
        for (uint64_t id = 1; id <= WORLD_GROUPS; id++) {
            assert_true(r.w->logs[id].acked > 0);
            world_check(r.w, id);
        }
        world_free(r.w);
    }
}
