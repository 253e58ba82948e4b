#include "backup/shell_metrics.h"

void backup_metrics_count(void *metrics, const struct jobs_event *event) {
    const struct backup_metrics *m = metrics;
    if (event->type == JOBS_STARTED)
        daemon_metric_add_in(m->attempts_total, event->kind, "", 1);
    if (event->type == JOBS_FAILED)
        daemon_metric_add_in(m->retries_total, event->kind, "", 1);
    daemon_metric_add(m->takeovers_total, event->takeover);
    daemon_metric_add(m->restores_failed_total, event->restore_failed);
}

static int64_t read_running(void *runner) {
    return (int64_t)jobs_stats(runner).running;
}

static int64_t read_waiting(void *runner) {
    return (int64_t)jobs_stats(runner).waiting;
}

static int64_t read_stalled_ns(void *runner) {
    return (int64_t)jobs_stats(runner).stalled_ms * 1000000;
}

static int64_t read_copy_failing(void *runner) {
    return jobs_copy_stats(runner).is_failing;
}

static int64_t read_copy_age_ns(void *runner) {
    const struct jobs_copy_stats copy = jobs_copy_stats(runner);
    return (copy.has_point ? (int64_t)copy.age_ms : -1000) * 1000000;
}

static int64_t read_copy_overdue_ns(void *runner) {
    return (int64_t)jobs_copy_stats(runner).overdue_ms * 1000000;
}

void backup_metrics_watch(struct backup_metrics *m, struct job_runner *runner) {
    daemon_metric_set_read(m->jobs_running, read_running, runner);
    daemon_metric_set_read(m->jobs_waiting, read_waiting, runner);
    daemon_metric_set_read(m->job_stalled_seconds, read_stalled_ns, runner);
    daemon_metric_set_read(m->copy_failing, read_copy_failing, runner);
    daemon_metric_set_read(m->copy_age_seconds, read_copy_age_ns, runner);
    daemon_metric_set_read(m->copy_overdue_seconds, read_copy_overdue_ns, runner);
}
