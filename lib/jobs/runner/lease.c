/* Leases of long jobs: workers take and release them, and the keeper thread renews them.
 *
 * Scrubbers of release 3817545 and earlier know only one global lease, called the gate here. All
 * processes that run long jobs hold the gate together, under one shared name, so such a scrubber
 * never runs a job at the same time as they do. */
#include "base/assert.h"
#include "base/hash.h"
#include "daemon/worker.h"
#include "jobs/runner/runner_private.h"

#include <inttypes.h>
#include <stdio.h>
#include <sys/random.h>

#define GATE_NAME   TC_SLICE_LIT("archive")
#define GATE_HOLDER TC_SLICE_LIT("(per-job leases)")

enum {
    RENEW_MS = 1000,
    /* Ends before another worker may take over. */
    VALID_MS = PLAN_LEASE_NS / 1000000 - RENEW_MS,
    SWEEP_MS = 30000, /* a lease that is unchanged for this long is deleted */
};

static tc_err write_lease(struct jobs *j, const char *kind, struct tc_slice name,
                          struct tc_slice holder, uint64_t version, uint64_t expected) {
    const struct system_record record = {tc_slice_str(kind), name, version, holder};
    return catalog_write(&j->catalog, &record, expected);
}

/* ---- the gate */

/* Acquire or renew the gate, so that its version has increased since this call began. If may_take
 * is set, take it over from an old scrubber that has stopped renewing it.
 * Errors: TC_EBUSY (an old scrubber holds the gate). */
static tc_err hold_gate(struct jobs *j, bool may_take, struct tc_arena *arena) {
    struct job_runner *r = j->runner;
    struct system_record gate;
    TC_TRY(catalog_get(&j->catalog, SYSTEM_KIND_WORKER, GATE_NAME, arena, &gate));
    if (!tc_slice_eq(gate.data, GATE_HOLDER)) {
        pthread_mutex_lock(&r->lock);
        bool expired = plan_lease_step(&r->gate, gate.version, /* mine= */ false,
                                       daemon_now_ns()) == PLAN_LEASE_TAKE;
        if (!expired)
            r->gate_shut_ms = jobs__mono_ms() + JOB_QUEUE_LEASED_MS;
        pthread_mutex_unlock(&r->lock);
        if (!expired || !may_take)
            return TC_EBUSY;
    }
    tc_err err =
        write_lease(j, SYSTEM_KIND_WORKER, GATE_NAME, GATE_HOLDER, gate.version + 1, gate.version);
    if (err != TC_ESTALE)
        return err;
    TC_TRY(catalog_get(&j->catalog, SYSTEM_KIND_WORKER, GATE_NAME, arena, &gate));
    return tc_slice_eq(gate.data, GATE_HOLDER) ? TC_OK : TC_EBUSY;
}

/* ---- taking and releasing a lease */

/* A table name can be as long as a record name, so the lease is named by a hash. Two jobs whose
 * names collide merely run one after the other. */
static void name_lease(const struct job *job, struct job_lease *lease) {
    (void)snprintf(lease->name, sizeof lease->name, "%s/%016" PRIx64, jobs__kinds[job->kind].name,
                   tc_hash64(tc_slice_str(job->name), 0));
}

static tc_err acquire_lease(struct jobs *j, struct job_lease *lease, struct tc_arena *arena,
                            bool *ret_takeover) {
    struct tc_slice name = tc_slice_str(lease->name);
    struct system_record found;
    uint64_t nonce;
    if (getrandom(&nonce, sizeof nonce, 0) != (ssize_t)sizeof nonce)
        return TC_EIO;
    (void)snprintf(lease->holder, sizeof lease->holder, "%.128s/%016" PRIx64, j->config.node,
                   nonce);
    TC_TRY(catalog_get(&j->catalog, SYSTEM_KIND_JOB, name, arena, &found));
    if (plan_lease_step(&j->job->watch, found.version, /* mine= */ false, daemon_now_ns()) !=
        PLAN_LEASE_TAKE)
        return TC_EBUSY;
    lease->valid_until_ms = jobs__mono_ms() + VALID_MS;
    TC_TRY(hold_gate(j, /* may_take= */ true, arena));
    /* A new lease starts at a random version, so that a delayed write from the holder of a deleted
     * lease cannot match it. */
    uint64_t version = found.version ? found.version + 1 : (nonce >> 16) + 1;
    tc_err err =
        write_lease(j, SYSTEM_KIND_JOB, name, tc_slice_str(lease->holder), version, found.version);
    *ret_takeover = found.version != 0;
    if (err == TC_OK && *ret_takeover)
        DAEMON_WARN(j->config.log,
                    "took over a job whose lease expired: kind=%s table=%s from=%.*s",
                    jobs__kinds[j->job->kind].name, j->job->step.table, TC_SLICE_ARGS(found.data));
    return err == TC_ESTALE ? TC_EBUSY : err;
}

static void set_lease(struct jobs *j, const struct job_lease *lease) {
    pthread_mutex_lock(&j->runner->lock);
    j->lease = *lease;
    pthread_mutex_unlock(&j->runner->lock);
}

tc_err jobs__lease_take(struct jobs *j, bool *ret_takeover) {
    struct job_lease lease = {.held = true};
    struct tc_arena arena = {0};
    TC_ASSERT(j->serves == JOB_NEED_LONG);
    name_lease(j->job, &lease);
    tc_arena_init(&arena, JOBS_ARENA_BYTES);
    tc_err err = acquire_lease(j, &lease, &arena, ret_takeover);
    tc_arena_deinit(&arena);
    if (err == TC_OK)
        set_lease(j, &lease);
    return err;
}

static struct job_lease lease_of(struct jobs *worker) {
    pthread_mutex_lock(&worker->runner->lock);
    struct job_lease lease = worker->lease;
    pthread_mutex_unlock(&worker->runner->lock);
    return lease;
}

/* Errors: TC_EBUSY (the lease is gone or has another holder), those of the catalog. */
static tc_err read_own_lease(struct jobs *j, const struct job_lease *lease, struct tc_arena *arena,
                             struct system_record *ret) {
    TC_TRY(catalog_get(&j->catalog, SYSTEM_KIND_JOB, tc_slice_str(lease->name), arena, ret));
    return tc_slice_eq(ret->data, tc_slice_str(lease->holder)) ? TC_OK : TC_EBUSY;
}

void jobs__lease_release(struct jobs *j) {
    const struct job_lease lease = lease_of(j);
    struct tc_arena arena = {0};
    struct system_record found;
    tc_err err = TC_ESTALE;
    set_lease(j, &(struct job_lease){0});
    tc_arena_init(&arena, JOBS_ARENA_BYTES);
    /* Try twice, because one renewal may be in flight. A lease that cannot be deleted expires, and
     * the keeper removes it. */
    for (int tries = 0; tries < 2 && err == TC_ESTALE; tries++) {
        err = read_own_lease(j, &lease, &arena, &found);
        if (err == TC_OK)
            err = catalog_delete(&j->catalog, SYSTEM_KIND_JOB, found.name, found.version);
    }
    tc_arena_deinit(&arena);
}

/* ---- the keeper thread */

static void record_renewal(struct jobs *worker, const struct job_lease *lease, tc_err err,
                           uint64_t began_ms) {
    pthread_mutex_lock(&worker->runner->lock);
    bool same = worker->lease.held && strcmp(worker->lease.holder, lease->holder) == 0;
    if (same && err == TC_OK)
        worker->lease.valid_until_ms = began_ms + VALID_MS;
    if (same && err == TC_EBUSY) {
        worker->lease.lost = true;
        DAEMON_WARN(worker->config.log, "lost the lease of a job and stopped it: kind=%s table=%s",
                    jobs__kinds[worker->job->kind].name, worker->job->step.table);
    }
    pthread_mutex_unlock(&worker->runner->lock);
}

static tc_err renew_lease(struct jobs *keeper, const struct job_lease *lease,
                          struct tc_arena *arena) {
    struct system_record found;
    TC_TRY(read_own_lease(keeper, lease, arena, &found));
    return write_lease(keeper, SYSTEM_KIND_JOB, found.name, found.data, found.version + 1,
                       found.version);
}

static void renew_all(struct jobs *keeper, struct tc_arena *arena) {
    struct job_runner *r = keeper->runner;
    uint64_t began_ms = 0;
    tc_err gate = TC_OK;
    for (size_t i = 0; i < r->worker_count && stop_token_sleep(keeper->stop_token, 0); i++) {
        const struct job_lease lease = lease_of(r->workers[i]);
        if (!lease.held || lease.lost)
            continue;
        if (began_ms == 0) {
            gate = jobs__connect(keeper);
            began_ms = jobs__mono_ms();
            gate = gate == TC_OK ? hold_gate(keeper, /* may_take= */ false, arena) : gate;
        }
        tc_err err = gate == TC_OK ? renew_lease(keeper, &lease, arena) : gate;
        record_renewal(r->workers[i], &lease, err, began_ms);
    }
}

/* Delete the leases that have the same version as in the previous sweep. Their holders died after
 * finishing the job, or the job was deleted, so no worker will ever take them over. Lease versions
 * start at random numbers, so the version alone identifies a lease. */
static void sweep_leases(struct jobs *keeper, struct tc_arena *arena, struct tc_map *versions) {
    struct catalog_records found = {0};
    struct tc_map current = {0};
    if (jobs__connect(keeper) != TC_OK ||
        catalog_read(&keeper->catalog, SYSTEM_KIND_JOB, arena, &found) != TC_OK)
        return;
    for (size_t i = 0; i < found.count && stop_token_sleep(keeper->stop_token, 0); i++) {
        const struct system_record *lease = &found.at[i];
        struct tc_slice version = tc_map_u64_key(&lease->version);
        if (tc_map_get(versions, version) == NULL ||
            catalog_delete(&keeper->catalog, SYSTEM_KIND_JOB, lease->name, lease->version) != TC_OK)
            (void)tc_map_put(&current, version, keeper);
    }
    tc_map_deinit(versions);
    *versions = current;
}

void *jobs__keeper_thread(void *user) {
    struct jobs *keeper = user;
    struct tc_map versions = {0};
    uint64_t swept_ms = jobs__mono_ms();
    while (stop_token_sleep_period(keeper->stop_token, RENEW_MS)) {
        struct tc_arena arena = {0};
        tc_arena_init(&arena, JOBS_ARENA_BYTES);
        renew_all(keeper, &arena);
        if (jobs__mono_ms() >= swept_ms + SWEEP_MS) {
            if (jobs_stats(keeper->runner).enabled)
                sweep_leases(keeper, &arena, &versions);
            swept_ms = jobs__mono_ms();
        }
        tc_arena_deinit(&arena);
    }
    tc_map_deinit(&versions);
    return NULL;
}
