/* Metrics of tercet-backup (see daemon/metrics.h for the columns). */
#ifndef TC_SERVICES_BACKUP_METRICS_H
#define TC_SERVICES_BACKUP_METRICS_H

#include "daemon/metrics.h"

#define BACKUP_METRICS(X)                                                                          \
    X(COUNTER, attempts_total, "", "kind", "attempts started: backup, restore, export or import")  \
    X(COUNTER, retries_total, "", "kind", "attempts that did not finish their job")                \
    X(COUNTER, takeovers_total, "", "", "jobs taken over from a worker whose lease expired")       \
    X(COUNTER, restores_failed_total, "", "", "restores that failed permanently")                  \
    X(GAUGE, jobs_running, "", "", "jobs that this daemon is running")                             \
    X(GAUGE, jobs_waiting, "", "",                                                                 \
      "unfinished jobs that wait for a worker or a retry, or that another daemon is running")      \
    X(GAUGE, job_stalled_seconds, "seconds", "",                                                   \
      "longest time for which a job has been failing, or running without progress")

DAEMON_METRICS(backup_metrics, "backup", BACKUP_METRICS)

#endif
