/* Metrics of tercet-backup (see daemon/metrics.h for the columns). */
#ifndef TC_SERVICES_BACKUP_METRICS_H
#define TC_SERVICES_BACKUP_METRICS_H

#include "daemon/metrics.h"

#define BACKUP_METRICS(X)                                                                          \
    X(COUNTER, attempts_total, "", "kind",                                                         \
      "Job attempts started, by kind (backup, restore, export, import or bulk).")                  \
    X(COUNTER, retries_total, "", "kind",                                                          \
      "Job attempts that ended without finishing their job, by kind.")                             \
    X(COUNTER, takeovers_total, "", "",                                                            \
      "Jobs that this daemon took over from a worker whose job lease had expired.")                \
    X(COUNTER, restores_failed_total, "", "", "Table restores that failed permanently.")           \
    X(GAUGE, jobs_running, "", "",                                                                 \
      "Backup, restore, export, import and bulk jobs that this daemon is running.")                \
    X(GAUGE, jobs_waiting, "", "",                                                                 \
      "Unfinished jobs that are waiting for a worker or a retry, or that another daemon is "       \
      "running.")                                                                                  \
    X(GAUGE, job_stalled_seconds, "seconds", "",                                                   \
      "Longest time for which a job has been failing, or running without progress.")               \
    X(GAUGE, copy_enabled, "", "", "1 if this daemon is configured to keep an off-site copy.")     \
    X(GAUGE, copy_failing, "", "", "1 if this daemon's last update of the off-site copy failed.")  \
    X(GAUGE, copy_age_seconds, "seconds", "",                                                      \
      "Age of the newest restore point that this daemon has seen in the off-site copy, or -1 if "  \
      "it has seen none.")                                                                         \
    X(GAUGE, copy_overdue_seconds, "seconds", "",                                                  \
      "Time by which the age of the off-site copy exceeds three update intervals. Without a "      \
      "copy, the daemon's uptime counts as the age.")                                              \
    X(GAUGE, schedule_overdue_seconds, "seconds", "table,backup",                                  \
      "Time for which a scheduled backup has been due but not available. Both labels are * while " \
      "the schedules cannot be checked.")                                                          \
    X(GAUGE, schedule_unmatched, "", "selector",                                                   \
      "1 for each backup schedule that selects no table.")

DAEMON_METRICS(backup_metrics, "backup", BACKUP_METRICS)

#endif
