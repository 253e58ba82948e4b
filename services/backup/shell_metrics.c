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

void backup_metrics_watch(struct backup_metrics *m, struct job_runner *runner) {
    daemon_metric_set_read(m->jobs_running, read_running, runner);
    daemon_metric_set_read(m->jobs_waiting, read_waiting, runner);
    daemon_metric_set_read(m->job_stalled_seconds, read_stalled_ns, runner);
}
