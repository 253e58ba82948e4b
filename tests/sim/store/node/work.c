/* Takes log batches and worker jobs from the store, runs them on its disk and reports completion
 * later. */
#include "sim/store/world.h"

#include "base/assert.h"

static uint64_t apply_slowdown(const struct world_node *n, uint64_t delay_ns) {
    if (n->w->now_ns >= n->slow_until_ns)
        return delay_ns;
    if (delay_ns % 16 == 0)
        return delay_ns + 2500 * (uint64_t)WORLD_MS_NS; /* a stall longer than a lease */
    return delay_ns * 40 + 20 * WORLD_MS_NS;
}

/* Some batches are written immediately and others just before completion is reported, so a crash in
 * between can find the disk in either state. */
static void take_batch(struct world_node *n) {
    struct world *w = n->w;
    if (n->batch || (n->batch = store_batch_take(n->store)) == NULL)
        return;
    n->batch_written = tc_prng_chance(&n->streams.batches, 1, 2);
    if (n->batch_written)
        n->batch_err = store_batch_write(n->batch);
    uint64_t delay =
        tc_prng_between(&n->streams.batches, w->swarm.batch_min_ns, w->swarm.batch_max_ns);
    world_push(w, world_disk_slowed(n, apply_slowdown(n, delay)), EVENT_BATCH, n->id, n->life,
               NULL);
}

static void take_job(struct world_node *n) {
    if (n->job)
        return;
    do
        n->job = store_job_take(n->store);
    while (n->job && world_compaction_take(n, n->job));
    if (n->job == NULL)
        return;
    n->job_ran = tc_prng_chance(&n->streams.jobs, 1, 2);
    if (n->job_ran)
        store_job_run(n->job);
    uint64_t delay = tc_prng_between(&n->streams.jobs, 100000, n->w->swarm.job_max_ns);
    world_push(n->w, apply_slowdown(n, delay), EVENT_JOB, n->id, n->life, NULL);
}

void world_work_take(struct world_node *n) {
    take_batch(n);
    take_job(n);
    world_reads_take(n);
}

void world_work_batch_done(struct world_node *n) {
    struct store_batch *b = n->batch;
    if (!n->batch_written)
        n->batch_err = store_batch_write(b);
    n->batch = NULL;
    TC_IGNORE(store_batch_done(n->store, b, n->batch_err)); /* store_failed() reports the error */
}

void world_work_job_done(struct world_node *n) {
    struct store_job *j = n->job;
    if (!n->job_ran)
        store_job_run(j);
    n->job = NULL;
    store_job_done(n->store, j);
}

void world_work_end(struct world_node *n) {
    struct world *w = n->w;
    world_reads_end(n);
    if (!w->calm && tc_prng_chance(&n->streams.crashes, 1, 2) && !sim_fs_is_down(n->fs))
        sim_fs_crash_after(
            n->fs, tc_prng_below(&n->streams.crashes, n->job || n->compactions[0].job ? 20 : 2));
    bool reaches_disk = tc_prng_chance(&n->streams.crashes, 1, 2);
    if (n->batch) {
        if (!n->batch_written && reaches_disk)
            TC_IGNORE(store_batch_write(n->batch)); /* the store never sees the result */
        /* A dead process cannot mark its disk as failing, so block that write. This is done only in
         * seeds with a missing replica, where no other store could replace one that is marked twice
         * and accepts no replica for a day. In other seeds the extra marks exercise failing
         * disks. */
        if (w->swarm.missing_replica)
            sim_fs_crash_after(n->fs, 0);
        TC_IGNORE(store_batch_done(n->store, n->batch, TC_EIO));
    }
    world_compaction_poll(n, /* ending= */ true);
    if (n->job) {
        if (!n->job_ran)
            store_job_run(n->job);
        store_job_done(n->store, n->job);
    }
    n->batch = NULL;
    n->job = NULL;
}
