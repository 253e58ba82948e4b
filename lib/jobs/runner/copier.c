/* The copier thread: keeps the off-site copy of the archive current, under a job lease.
 *
 * The copy's restore point is the only shared state. A daemon skips its turn if another one has
 * advanced that point. It never skips after its start or after a failure, so neither a restart nor
 * another daemon hides a fault. If pruning is enabled, the first update prunes, so that restarts
 * cannot postpone it.
 */
#include "base/minmax.h"
#include "engine/archive/tails.h"
#include "jobs/runner/runner_private.h"
#include "objstore/encrypted/manage.h"
#include "restore/copy/copy.h"
#include "restore/restore_points/restore_points.h"
#include "scrub/run/owner.h"

#include <inttypes.h>

enum {
    RETRY_MIN_MS = 1000,
    RETRY_MAX_MS = 300000,
    DEFECTS_LOGGED_MAX = 10,
    /* A daemon that skips its turns may know a point that is two intervals old. */
    OVERDUE_INTERVALS = 3,
};

struct copier {
    struct jobs *jobs;
    struct copy_state state;
    bool has_succeeded;    /* in its latest turn */
    uint64_t prune_due_ms; /* monotonic */
};

static void publish_state(const struct copier *c) {
    struct job_runner *r = c->jobs->runner;
    pthread_mutex_lock(&r->lock);
    r->copy = c->state;
    pthread_mutex_unlock(&r->lock);
}

struct jobs_copy_stats jobs_copy_stats(struct job_runner *r) {
    pthread_mutex_lock(&r->lock);
    const struct copy_state state = r->copy;
    pthread_mutex_unlock(&r->lock);
    if (state.started_ms == 0)
        return (struct jobs_copy_stats){0};
    const uint64_t allowed_ms = OVERDUE_INTERVALS * r->config.options->copy_interval_ms;
    const uint64_t age_ms = state.point_ms
                                ? max_u64(jobs__now_ms(r->copier), state.point_ms) - state.point_ms
                                : jobs__mono_ms() - state.started_ms;
    return (struct jobs_copy_stats){.is_failing = state.is_failing,
                                    .has_point = state.point_ms != 0,
                                    .age_ms = age_ms,
                                    .overdue_ms = max_u64(age_ms, allowed_ms) - allowed_ms};
}

/* Return true if the copy has a newer restore point than the known one. An update that follows
 * reports any error. */
static bool observe_point(struct copier *c, struct objstore *target) {
    const uint64_t known_ms = c->state.point_ms;
    uint64_t point_ms = 0;
    const tc_err err = restore_points_newest(target, &point_ms);
    if (err == TC_OK || err == TC_ENOTFOUND)
        c->state.point_ms = point_ms;
    publish_state(c);
    return c->state.point_ms > known_ms;
}

static tc_err await_lease(struct jobs *j) {
    for (;;) {
        bool takeover = false;
        TC_TRY(jobs__connect(j));
        const tc_err err = jobs__lease_take(j, &takeover);
        if (err != TC_EBUSY)
            return err;
        if (!stop_token_sleep(j->stop_token, JOB_QUEUE_LEASED_MS))
            return TC_ECLOSED;
    }
}

static bool holds_lease(void *jobs) {
    return jobs__may_continue(jobs);
}

/* A current copy of another cluster's archive would protect nothing. */
static tc_err check_source(struct jobs *j, struct archive_copy *run) {
    tc_err err = objstore_encryption_check(j->store);
    if (err != TC_OK) {
        tc_buf_printf(&run->why, "cannot read the archive: %s", objstore_error_text(j->store, err));
        return err;
    }
    run->source_keys = j->config.options->archive->keys;
    scrub_nodes_query(&j->env, j->catalog.addrs, j->catalog.addr_count, &j->nodes);
    err = scrub_owns_archive(&j->env, &j->nodes, &run->why);
    scrub_nodes_deinit(&j->nodes);
    archive_tails_clear(j->env.tails);
    return err;
}

static tc_err update_copy(struct copier *c, struct archive_copy *run) {
    const uint64_t prune_interval_ms = c->jobs->config.options->copy_prune_interval_ms;
    TC_TRY(check_source(c->jobs, run));
    run->prunes = prune_interval_ms != 0 && jobs__mono_ms() >= c->prune_due_ms;
    crypto_random_fill(crypto_random_system(), &run->run_id, sizeof run->run_id);
    TC_TRY(archive_copy_run(run));
    if (run->prunes)
        c->prune_due_ms = jobs__mono_ms() + prune_interval_ms;
    c->state.point_ms = run->point_ms;
    DAEMON_INFO(c->jobs->config.log,
                "updated the off-site copy: point_ms=%" PRIu64 " objects=%" PRIu64 " bytes=%" PRIu64
                " pruned=%" PRIu64,
                run->point_ms, run->objects, run->bytes, run->pruned);
    return TC_OK;
}

static tc_err update_if_due(struct copier *c, struct archive_copy *run) {
    if (observe_point(c, run->target) && c->has_succeeded)
        return TC_OK;
    tc_err err = await_lease(c->jobs);
    if (err != TC_OK) {
        tc_buf_printf(&run->why, "cannot take the job lease: %s", tc_err_text(err));
        return err;
    }
    if (!observe_point(c, run->target) || !c->has_succeeded)
        err = update_copy(c, run);
    jobs__lease_release(c->jobs);
    return err;
}

static void log_failure(struct daemon_log *log, const struct archive_copy *run) {
    struct tc_slice defects = tc_buf_slice(&run->defects);
    for (int i = 0; i < DEFECTS_LOGGED_MAX && defects.len > 0; i++) {
        const struct tc_slice line = tc_slice_cut(&defects, '\n');
        DAEMON_WARN(log, "the off-site copy found a defect in the archive: what=\"%.*s\"",
                    TC_SLICE_ARGS(line));
    }
    DAEMON_WARN(log, "the off-site copy failed: why=\"%.*s\" help=\"%s\"",
                TC_SLICE_ARGS(tc_buf_slice(&run->why)), "see docs/runbooks/copy-behind.md");
}

/* The target is opened each time, because an operator may have mounted or emptied it. */
static void take_turn(struct copier *c) {
    struct jobs *j = c->jobs;
    const struct jobs_options *o = j->config.options;
    struct daemon_archive target;
    struct archive_copy run = {.source = j->store,
                               .scratch_fs = &j->fs.fs,
                               .scratch_dir = j->dir,
                               .may_continue = holds_lease,
                               .user = j};
    daemon_archive_init(&target, o->copy_url, o->root_key);
    target.must_exist = true; /* or a lost mount would move the copy to the local disk */
    tc_err err = daemon_archive_open(&target, &run.target);
    if (err == TC_OK)
        err = update_if_due(c, &run);
    else
        tc_buf_printf(&run.why, "cannot open %s: %s", o->copy_url, tc_err_text(err));
    if (err != TC_OK && stop_token_sleep(j->stop_token, 0))
        log_failure(j->config.log, &run);
    c->has_succeeded = err == TC_OK;
    c->state.is_failing = err != TC_OK;
    publish_state(c);
    archive_copy_deinit(&run);
    objstore_free(run.target);
    daemon_archive_deinit(&target);
}

void *jobs__copier_thread(void *copier) {
    struct copier c = {.jobs = copier, .state.started_ms = jobs__mono_ms()};
    const uint64_t interval_ms = c.jobs->config.options->copy_interval_ms;
    uint64_t retry_ms = RETRY_MIN_MS, pause_ms = 0;
    publish_state(&c);
    while (stop_token_sleep(c.jobs->stop_token, (uint32_t)pause_ms)) {
        take_turn(&c);
        pause_ms = c.has_succeeded ? interval_ms : min_u64(interval_ms, retry_ms);
        retry_ms = c.has_succeeded ? RETRY_MIN_MS : min_u64(2 * retry_ms, RETRY_MAX_MS);
    }
    return NULL;
}
