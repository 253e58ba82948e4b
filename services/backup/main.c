#include "backup/options.h"
#include "backup/shell_metrics.h"
#include "daemon/allocator/allocator.h"
#include "daemon/archive/archive.h"
#include "daemon/daemon.h"
#include "daemon/process/directory_lock.h"
#include "daemon/root_key/root_key.h"
#include "daemon/rpc/daemon_rpc.h"
#include "jobs/runner/jobs.h"

struct backup {
    struct daemon daemon;
    struct daemon_root_key root_key;
    struct daemon_archive archive;
    struct backup_options options;
    struct backup_schedules schedules;
    struct backup_metrics metrics;
    struct daemon_rpc rpc;
    struct jobs_options jobs_options;
    struct job_runner *runner;
};

static bool check_ready(void *user, struct tc_buf *ret_why) {
    struct backup *b = user;
    return daemon_archive_ready(&b->archive, ret_why) && jobs_ready(b->runner, ret_why);
}

static void write_status(void *user, struct tc_buf *ret_json) {
    struct backup *b = user;
    jobs_status(b->runner, ret_json);
}

static tc_err check_options(void *user, struct tc_buf *ret_problem) {
    struct backup *b = user;
    const char *copy = b->options.archive_copy;
    if (b->daemon.common.data[0] == 0)
        tc_buf_append_str(ret_problem, "--data: a directory for scratch files is required");
    else if (b->options.storage.count == 0)
        tc_buf_append_str(ret_problem, "--storage: at least one storage node is required");
    else if (b->options.archive[0] == 0)
        tc_buf_append_str(ret_problem,
                          "--archive must be dir:PATH or s3://BUCKET/PREFIX?endpoint=URL");
    else if (copy[0] && strncmp(copy, "dir:", 4) != 0 && strncmp(copy, "s3://", 5) != 0)
        tc_buf_append_str(ret_problem,
                          "--archive-copy must be dir:PATH or s3://BUCKET/PREFIX?endpoint=URL");
    else if (backup_schedules_parse(tc_slice_str(b->options.backup_schedules), &b->schedules,
                                    ret_problem))
        (void)jobs_check_buckets(b->options.buckets, b->options.allowed_buckets, ret_problem);
    return ret_problem->len ? TC_EINVAL : TC_OK;
}

static tc_err start_backup_daemon(struct backup *b) {
    struct daemon *d = &b->daemon;
    TC_TRY(daemon_directory_lock(d->log, d->common.data));
    TC_TRY(daemon_rpc_start(&b->rpc, d));
    daemon_health_listen(&b->rpc.health, b->rpc.rpc);
    daemon_archive_init(&b->archive, b->options.archive, b->root_key.root);
    TC_TRY(daemon_archive_watch(&b->archive, d->log, DAEMON_ARCHIVE_READS_RING));
    b->jobs_options = (struct jobs_options){
        .storage = &b->options.storage,
        .archive = &b->archive,
        .buckets = b->options.buckets,
        .allowed_buckets = b->options.allowed_buckets,
        .workers = b->options.workers,
        .apply_wait_ms = b->options.apply_wait_ms,
        .archive_wait_ms = b->options.archive_wait_ms,
        .schedules = b->schedules.count ? &b->schedules : NULL,
        .copy_url = b->options.archive_copy[0] ? b->options.archive_copy : NULL,
        .copy_interval_ms = b->options.archive_copy_interval_ms,
        .copy_prune_interval_ms = b->options.archive_copy_prune_interval_ms,
        .root_key = b->root_key.root};
    const struct jobs_config config = {.rpc = b->rpc.rpc,
                                       .log = d->log,
                                       .options = &b->jobs_options,
                                       .role = JOBS_REGISTERED,
                                       .dir = d->common.data,
                                       .node = d->node,
                                       .schedule_overdue = b->metrics.schedule_overdue_seconds,
                                       .schedule_unmatched = b->metrics.schedule_unmatched,
                                       .observe = backup_metrics_count,
                                       .user = &b->metrics};
    TC_TRY(jobs_start(&config, &b->runner));
    daemon_metric_set(b->metrics.copy_enabled, b->jobs_options.copy_url != NULL);
    backup_metrics_watch(&b->metrics, b->runner);
    return TC_OK;
}

static int run_backup_daemon(struct backup *b) {
    struct daemon *d = &b->daemon;
    tc_err err = start_backup_daemon(b);
    if (err != TC_OK)
        DAEMON_ERROR(d->log, "cannot start: data=\"%s\" archive=\"%s\" err=%s", d->common.data,
                     b->options.archive, tc_err_name(err));
    if (err == TC_OK && (err = daemon_serve(d)) == TC_OK)
        daemon_wait(d);
    daemon_drain(d);
    jobs_stop(b->runner);
    daemon_rpc_stop(&b->rpc);
    daemon_serve_end(d);
    jobs_free(b->runner);
    daemon_archive_deinit(&b->archive);
    return err == TC_OK ? 0 : 1;
}

int main(int argc, char **argv) {
    static struct backup b;
    const struct daemon_spec spec = {
        .name = "backup",
        .summary = "Runs backups, restores, exports, imports and bulk puts.",
        .example = "--storage 10.0.0.5:7000,10.0.1.5:7000 --archive dir:/archive "
                   "--data /var/lib/tercet/backup",
        .options = backup_options_table(),
        .options_values = &b.options,
        .metrics = backup_metrics_table(),
        .metrics_values = &b.metrics,
        .shared_metrics = daemon_rpc_metrics_table(),
        .shared_metrics_values = &b.rpc.metrics,
        .extension = daemon_root_key_extension(&b.root_key),
        .check = check_options,
        .keeps_files = true,
        .ready = check_ready,
        .status = write_status,
        .user = &b,
    };
    int code = 0;
    daemon_allocator_setup();
    if (!daemon_setup(&b.daemon, &spec, argc, argv, &code))
        return code;
    code = run_backup_daemon(&b);
    int left = daemon_teardown(&b.daemon);
    return code != 0 ? code : left;
}
