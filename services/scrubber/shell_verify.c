#include "scrubber/shell_verify_private.h"

#include "base/alloc.h"
#include "base/hash.h"
#include "base/minmax.h"
#include "daemon/periodic.h"
#include "daemon/worker.h"
#include "engine/archive/tails.h"
#include "proto/bytes.h"
#include "scrubber/shell_share.h"

#include <stdio.h>

struct verifier {
    struct work work; /* must be first: the env callbacks cast its address to the verifier */
    struct daemon_periodic *task; /* NULL without an archive */
    char dir[TC_FS_PATH_MAX];
    uint64_t unpaid_bytes; /* bytes read that pacing has not yet slept for */
};

/* ---- rounds */

/* A backup without a plan is skipped, because tercet-backup is about to read it. It still counts as
 * overdue meanwhile. */
static bool should_test(const struct round *r, const struct subject *s) {
    const Tercet__Pb__BackupRecord *b = s->backup;
    if (b && b->state != TERCET__PB__BACKUP_STATE__BACKUP_AVAILABLE && b->damage[0] == 0)
        return false;
    return r->reply || ((b == NULL || b->plan[0] || b->damage[0]) &&
                        s->due_ms <= r->work->env.wall_ms(r->work) &&
                        share_takes(r->work->config.share, tc_hash64(s->name, 0)));
}

static tc_err run_round(struct work *w, struct tc_buf *reply) {
    struct round r = {.work = w, .reply = reply};
    if (daemon_metric_value(w->config.metrics->archive_foreign) != 0)
        return TC_OK; /* scrub runs report this; intact backups must not be marked as damaged */
    tc_err err = verify__begin(&r);
    if (err == TC_OK)
        verify__publish(&r);
    if (reply)
        progress_add_total(&w->progress, r.count);
    for (size_t i = 0; err == TC_OK && i < r.count && stop_token_sleep(w->stop_token, 0); i++) {
        if (reply)
            progress_next(&w->progress, 0);
        if (!should_test(&r, &r.subjects[i]))
            continue;
        verify__test(&r, &r.subjects[i]);
        verify__publish(&r);
    }
    verify__end(&r);
    return err;
}

void verify_now(struct work *w, struct tc_buf *ret_reply) {
    Tercet__Pb__ScrubRunReply failed = TERCET__PB__SCRUB_RUN_REPLY__INIT;
    char problem[] = "the system tables cannot be read, so no backup was tested";
    if (w->store == NULL)
        return;
    progress_begin(&w->progress, /* demanded= */ true, 0);
    failed.problem = problem;
    if (run_round(w, ret_reply) != TC_OK)
        proto_append(ret_reply, &failed.base);
    progress_end(&w->progress);
}

/* ---- the thread */

static bool pace_reads(void *user, uint64_t bytes) {
    struct verifier *v = user;
    uint64_t bytes_per_ms = v->work.config.options->verify_bytes_per_s / 1000;
    daemon_metric_add(v->work.config.metrics->test_restore_bytes_total, bytes);
    v->unpaid_bytes += bytes;
    uint64_t wait_ms = v->unpaid_bytes / bytes_per_ms;
    v->unpaid_bytes %= bytes_per_ms;
    return stop_token_sleep(v->work.stop_token, wait_ms);
}

static uint64_t round_interval_ms(const struct scrubber_options *o) {
    return min_u64(o->quick_interval_ms, o->verify_interval_ms);
}

static uint64_t verify_periodically(void *user) {
    struct verifier *v = user;
    tc_err err = run_round(&v->work, NULL);
    if (err != TC_OK)
        DAEMON_WARN(v->work.config.log, "failed to read the list of backups to test: err=%s",
                    tc_err_name(err));
    archive_tails_clear(v->work.env.tails);
    return round_interval_ms(v->work.config.options);
}

/* Scratch files are named after groups, so this thread needs a directory of its own. */
static tc_err make_directory(struct verifier *v, const char *parent) {
    int len = snprintf(v->dir, sizeof v->dir, "%s/verify", parent);
    if (len < 0 || (size_t)len >= sizeof v->dir - 64)
        return TC_EINVAL;
    v->work.env.dir = v->dir;
    v->work.env.on_scratch_error = NULL; /* the test restore fails and becomes overdue instead */
    tc_err err = tc_fs_mkdir(v->work.env.fs, v->dir);
    return err == TC_EEXISTS ? TC_OK : err;
}

tc_err verifier_start(const struct run_config *config, struct verifier **ret_verifier) {
    struct verifier *v = tc_calloc(1, sizeof *v);
    tc_err err = work_init(&v->work, config);
    if (err != TC_OK) {
        free(v);
        return err;
    }
    v->work.env.on_read = pace_reads;
    err = make_directory(v, config->dir);
    const struct daemon_periodic_config task = {.run = verify_periodically,
                                                .user = v,
                                                .first_pause_ms =
                                                    round_interval_ms(config->options),
                                                .stop_token = v->work.stop_token};
    if (err == TC_OK && v->work.store)
        err = daemon_periodic_start(&task, &v->task);
    if (err != TC_OK) {
        work_deinit(&v->work);
        free(v);
        return err;
    }
    *ret_verifier = v;
    return TC_OK;
}

void verifier_halt(struct verifier *v) {
    if (v)
        stop_token_stop(v->work.stop_token);
}

void verifier_stop(struct verifier *v) {
    if (v == NULL)
        return;
    daemon_periodic_stop(v->task);
    work_deinit(&v->work);
    free(v);
}
