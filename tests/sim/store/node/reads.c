#include "sim/store/node/reads.h"

#include "base/assert.h"
#include "sim/store/world.h"

enum {
    READ_MIN_NS = 20000,
    PAUSE_MAX_NS = 3000000, /* long enough for writes to be applied between the slices of a scan */
    STALL_MS = 2000,        /* longer than any lease, and than a request stays parked */
};

static uint64_t draw_delay(struct world_node *n) {
    const struct world *w = n->w;
    uint64_t delay_ns = tc_prng_between(&n->streams.reads, READ_MIN_NS, w->swarm.read_max_ns);
    if (w->now_ns < w->reads_hang_until_ns)
        return delay_ns + w->reads_hang_until_ns - w->now_ns;
    if (w->now_ns >= n->slow_until_ns)
        return delay_ns;
    return tc_prng_between(&n->streams.reads, 0,
                           tc_prng_chance(&n->streams.reads, 1, 4) ? STALL_MS : 100) *
           WORLD_MS_NS;
}

static uint64_t draw_save_delay(struct world_node *n) {
    if (n->w->now_ns < n->slow_until_ns)
        return tc_prng_between(&n->streams.saves, 0, STALL_MS) * WORLD_MS_NS;
    return tc_prng_between(&n->streams.saves, READ_MIN_NS, n->w->swarm.job_max_ns);
}

static void start_job(struct world_node *n, struct store_job *job, uint64_t delay_ns,
                      struct tc_prng *stream) {
    struct world_reads *reads = &n->reads;
    bool ran = tc_prng_chance(stream, 1, 2);
    TC_ASSERT(reads->count < n->w->swarm.store.readers + STORE_LOG_READERS + STORE_SAVERS);
    reads->out[reads->count++] = (struct world_read){job, n->w->now_ns + delay_ns, ran};
    if (ran)
        store_job_run(job);
    world_push(n->w, delay_ns, EVENT_READ, n->id, n->life, NULL);
}

void world_reads_take(struct world_node *n) {
    struct world_reads *reads = &n->reads;
    for (struct store_job *job; (job = store_read_take(n->store)) != NULL;)
        start_job(n, job, draw_delay(n), &n->streams.reads);
    for (struct store_job *job; (job = store_save_take(n->store)) != NULL;)
        start_job(n, job, draw_save_delay(n), &n->streams.saves);
    if (reads->resuming || !store_can_resume(n->store))
        return;
    reads->resuming = true;
    world_push(n->w, tc_prng_below(&n->streams.reads, PAUSE_MAX_NS), EVENT_RESUME, n->id, n->life,
               NULL);
}

static void end_reads(struct world_node *n, uint64_t until_ns) {
    for (size_t i = n->reads.count; i-- > 0;) {
        struct world_read read = n->reads.out[i];
        if (read.end_ns > until_ns)
            continue;
        n->reads.out[i] = n->reads.out[--n->reads.count];
        if (!read.ran)
            store_job_run(read.job);
        store_job_done(n->store, read.job);
    }
}

void world_reads_done(struct world_node *n) {
    end_reads(n, n->w->now_ns);
}

void world_reads_end(struct world_node *n) {
    for (size_t i = 0; i < n->reads.count; i++)
        if (store_job_is_save(n->reads.out[i].job) && !n->reads.out[i].ran && !n->w->calm &&
            !sim_fs_is_down(n->fs))
            sim_fs_crash_after(n->fs, tc_prng_below(&n->streams.saves, 12));
    end_reads(n, UINT64_MAX);
    n->reads.resuming = false;
}
