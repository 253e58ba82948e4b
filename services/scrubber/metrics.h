/* Metrics of tercet-scrubber (see daemon/metrics.h for the columns). */
#ifndef TC_SERVICES_SCRUBBER_METRICS_H
#define TC_SERVICES_SCRUBBER_METRICS_H

#include "daemon/metrics.h"

#define SCRUBBER_METRICS(X)                                                                        \
    X(COUNTER, groups_total, "", "depth", "groups scrubbed, quick or deep")                        \
    X(COUNTER, damaged_total, "", "check", "checks that found damage")                             \
    X(COUNTER, not_run_total, "", "check", "checks that could not run; silence is not success")    \
    X(COUNTER, pages_total, "", "", "live pages read and checked at replicas")                     \
    X(COUNTER, snapshots_total, "", "", "snapshots written to the archive")                        \
    X(COUNTER, snapshot_bytes_total, "bytes", "", "their objects")                                 \
    X(COUNTER, archive_deleted_total, "", "", "archived objects deleted that nobody needed")       \
    X(COUNTER, archive_failed_total, "", "",                                                       \
      "snapshots that were due and not written, and objects that could not be deleted")            \
    X(COUNTER, archive_entries_total, "", "", "log entries read back from the archive")            \
    X(GAUGE, archive_log_bytes, "bytes", "", "archived log of all groups, as last scrubbed")       \
    X(GAUGE, archive_snapshot_bytes, "bytes", "", "their snapshots")                               \
    X(GAUGE, archive_waste_objects, "", "", "archived objects that will be deleted")               \
    X(GAUGE, archive_ended_groups, "", "", "ended groups whose archive will be deleted")           \
    X(GAUGE, archive_foreign, "", "", "1: the archive belongs to another cluster and is not used") \
    X(GAUGE, moment_seconds, "seconds", "",                                                        \
      "so much would be lost if all disks were lost now; since the start if no moment is known; "  \
      "-1: there is no archive")                                                                   \
    X(COUNTER, jobs_total, "", "kind",                                                             \
      "backups, restores, exports and imports begun; what has to wait is begun again and again")   \
    X(COUNTER, restores_failed_total, "", "", "restores that failed permanently")                  \
    X(GAUGE, job_running, "", "", "1: one of them is under way")                                   \
    X(GAUGE, jobs_enabled, "", "", "1: this scrubber runs jobs in place of tercet-backup")         \
    X(GAUGE, job_stalled_seconds, "seconds", "",                                                   \
      "longest time for which one of its jobs has been failing, or running without progress")      \
    X(COUNTER, test_restores_total, "", "kind,result",                                             \
      "test restores of backups and of points in recovery windows")                                \
    X(COUNTER, test_restore_bytes_total, "bytes", "", "archive objects that test restores read")   \
    X(GAUGE, backup_damaged, "", "table,backup", "1 for each backup that cannot be restored")      \
    X(GAUGE, window_damaged, "", "table",                                                          \
      "1 for each table with a point in its recovery window that cannot be restored")              \
    X(GAUGE, test_restore_overdue_seconds, "seconds", "",                                          \
      "the longest time for which a backup or recovery window has been due for a test restore")    \
    X(GAUGE, test_restore_last_seconds, "seconds", "",                                             \
      "Unix time of the newest test restore of a backup or recovery window; 0: there was none")    \
    X(GAUGE, deep_pass_end_seconds, "seconds", "",                                                 \
      "Unix time at which this scrubber last finished a deep pass; 0: not since its start")        \
    X(GAUGE, nodes_silent, "", "", "storage nodes that did not answer the last pass")              \
    X(GAUGE, groups_clean, "", "", "groups whose last results are all clean")                      \
    X(GAUGE, groups_damaged, "", "", "groups with damage in their last results")                   \
    X(GAUGE, groups_not_run, "", "", "groups not damaged, but with a check that did not run")      \
    X(GAUGE, findings, "", "", "findings in the last results of all groups")                       \
    X(HISTOGRAM, pass_seconds, "seconds", "depth", "time of a pass over all groups")

DAEMON_METRICS(scrubber_metrics, "scrubber", SCRUBBER_METRICS)

#endif
