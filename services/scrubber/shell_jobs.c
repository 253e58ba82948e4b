#include "scrubber/shell_jobs.h"

enum {
    WORKERS = 2,
};

bool fallback_check(const struct scrubber_options *o, struct tc_buf *ret_problem) {
    if (strcmp(o->jobs, "auto") == 0 || strcmp(o->jobs, "always") == 0 ||
        strcmp(o->jobs, "never") == 0)
        return jobs_check_buckets(o->buckets, o->allowed_buckets, ret_problem);
    tc_buf_append_str(ret_problem, "--jobs must be auto, always or never");
    return false;
}

static void on_job_event(void *user, const struct jobs_event *event) {
    const struct fallback *f = user;
    board_job(f->board, event->oldest.kind, event->oldest.table, event->oldest.began_ms);
    if (event->type == JOBS_STARTED)
        daemon_metric_add_in(f->metrics->jobs_total, event->kind, "", 1);
    daemon_metric_add(f->metrics->restores_failed_total, event->restore_failed);
}

static int64_t read_enabled(void *runner) {
    return jobs_stats(runner).enabled;
}

static int64_t read_stalled_ns(void *runner) {
    return (int64_t)jobs_stats(runner).stalled_ms * 1000000;
}

tc_err fallback_start(struct fallback *f, const struct run_config *config) {
    const struct scrubber_options *o = config->options;
    *f = (struct fallback){.options = {.storage = &o->storage,
                                       .archive = config->archive,
                                       .buckets = o->buckets,
                                       .allowed_buckets = o->allowed_buckets,
                                       .workers = WORKERS,
                                       .apply_wait_ms = o->apply_wait_ms,
                                       .archive_wait_ms = o->archive_wait_ms},
                           .board = config->board,
                           .metrics = config->metrics};
    if (strcmp(o->jobs, "never") == 0)
        return TC_OK;
    const struct jobs_config jobs = {.rpc = config->rpc,
                                     .log = config->log,
                                     .options = &f->options,
                                     .role = strcmp(o->jobs, "always") == 0 ? JOBS_ALWAYS
                                                                            : JOBS_FALLBACK,
                                     .dir = config->dir,
                                     .node = config->node,
                                     .observe = on_job_event,
                                     .user = f};
    TC_TRY(jobs_start(&jobs, &f->runner));
    daemon_metric_set_read(f->metrics->jobs_enabled, read_enabled, f->runner);
    daemon_metric_set_read(f->metrics->job_stalled_seconds, read_stalled_ns, f->runner);
    return TC_OK;
}
