/* Updates the metrics of tercet-backup from its job runner. */
#ifndef TC_SERVICES_BACKUP_SHELL_METRICS_H
#define TC_SERVICES_BACKUP_SHELL_METRICS_H

#include "backup/metrics.h"
#include "jobs/runner/jobs.h"

/* The runner's observer; `metrics` is a struct backup_metrics. */
void backup_metrics_count(void *metrics, const struct jobs_event *event);
/* Compute the gauges from the runner at each scrape. The runner must outlive the admin endpoint. */
void backup_metrics_watch(struct backup_metrics *m, struct job_runner *runner);

#endif
