/* Metrics of tercet-scrubber (see daemon/metrics.h for the columns). */
#ifndef TC_SERVICES_SCRUBBER_METRICS_H
#define TC_SERVICES_SCRUBBER_METRICS_H

#include "daemon/metrics.h"

#define SCRUBBER_METRICS(X)                                                                        \
    X(COUNTER, groups_total, "", "depth",                                                          \
      "Groups scrubbed, by depth of the scrub run (quick or deep).")                               \
    X(COUNTER, damaged_total, "", "check", "Scrub checks that found damage, by check.")            \
    X(COUNTER, not_run_total, "", "check",                                                         \
      "Scrub checks that could not run, by check. A check that did not run is never counted "      \
      "as clean.")                                                                                 \
    X(COUNTER, pages_total, "", "",                                                                \
      "Live B-tree pages that replicas read and verified for scrub runs.")                         \
    X(COUNTER, snapshots_total, "", "", "Snapshots that the scrubber wrote to the archive.")       \
    X(COUNTER, snapshot_bytes_total, "bytes", "",                                                  \
      "Total size of the snapshots that the scrubber wrote to the archive.")                       \
    X(COUNTER, archive_deleted_total, "", "",                                                      \
      "Segments and snapshots deleted from the archive because no restore point needed them.")     \
    X(COUNTER, archive_failed_total, "", "",                                                       \
      "Failed attempts to write a snapshot to the archive or to trim a group's archive.")          \
    X(GAUGE, archive_failing_groups, "", "",                                                       \
      "Groups whose last two deep scrubs failed to write a snapshot or to trim the archive.")      \
    X(COUNTER, archive_entries_total, "", "",                                                      \
      "Log entries that scrub runs read back from the archive.")                                   \
    X(COUNTER, archive_read_bytes_total, "bytes", "",                                              \
      "Bytes of segments and snapshots that scrub runs read from the archive.")                    \
    X(GAUGE, archive_log_bytes, "bytes", "",                                                       \
      "Size of the archived log of this scrubber's groups, as of their last deep scrubs.")         \
    X(GAUGE, archive_snapshot_bytes, "bytes", "",                                                  \
      "Size of the archived snapshots of this scrubber's groups, as of their last deep scrubs.")   \
    X(GAUGE, archive_waste_objects, "", "",                                                        \
      "Archived segments and snapshots that are waiting to be deleted.")                           \
    X(GAUGE, archive_ended_groups, "", "",                                                         \
      "Groups that were deleted, split or merged and whose archive is waiting to be deleted.")     \
    X(GAUGE, archive_foreign, "", "",                                                              \
      "1 if the configured archive belongs to another cluster and is therefore not used, "         \
      "otherwise 0.")                                                                              \
    X(GAUGE, restore_point_known, "", "",                                                          \
      "1 if this scrubber has recorded or found a restore point since it started, otherwise 0.")   \
    X(GAUGE, moment_seconds, "seconds", "",                                                        \
      "Age of the latest restore point: the period of writes that would be lost if every disk "    \
      "failed now. Until a restore point is known, the value is the time since the scrubber "      \
      "started. It is -1 if no archive is configured.")                                            \
    X(COUNTER, jobs_total, "", "kind",                                                             \
      "Attempts that this scrubber started for backup, restore, export and import jobs. A job "    \
      "that has to wait is counted again for each attempt.")                                       \
    X(COUNTER, restores_failed_total, "", "",                                                      \
      "Table restores run by this scrubber that failed permanently.")                              \
    X(GAUGE, job_running, "", "",                                                                  \
      "1 if this scrubber is running a backup, restore, export or import job, otherwise 0.")       \
    X(GAUGE, jobs_enabled, "", "",                                                                 \
      "1 if this scrubber runs jobs in place of tercet-backup, otherwise 0.")                      \
    X(GAUGE, job_stalled_seconds, "seconds", "",                                                   \
      "Longest time for which a job of this scrubber has been failing, or running without "        \
      "progress.")                                                                                 \
    X(COUNTER, test_restores_total, "", "kind,result",                                             \
      "Test restores of backups and of points in recovery windows, by kind and result.")           \
    X(COUNTER, test_restore_bytes_total, "bytes", "",                                              \
      "Bytes that periodic test restores read from the archive.")                                  \
    X(GAUGE, backup_damaged, "", "table,backup", "1 for each backup that cannot be restored.")     \
    X(GAUGE, window_damaged, "", "table",                                                          \
      "1 for each table that cannot be restored to some point in its recovery window.")            \
    X(GAUGE, test_restore_overdue_seconds, "seconds", "",                                          \
      "Longest time for which a backup or recovery window has been overdue for a test "            \
      "restore.")                                                                                  \
    X(GAUGE, test_restore_last_seconds, "seconds", "",                                             \
      "Unix time of the most recent test restore of a backup or recovery window, or 0 if "         \
      "there has been none.")                                                                      \
    X(GAUGE, deep_pass_end_seconds, "seconds", "",                                                 \
      "Unix time at which this scrubber last finished a deep scrub run, or 0 if it has "           \
      "finished none since it started.")                                                           \
    X(GAUGE, groups_due, "", "", "Groups and global indexes that are waiting for a deep scrub.")   \
    X(GAUGE, deep_overdue_seconds, "seconds", "",                                                  \
      "Longest time for which a group or global index has been waiting for a deep scrub.")         \
    X(GAUGE, scrubbers, "", "",                                                                    \
      "Scrubbers among which this scrubber believes the groups to be divided, including itself.")  \
    X(GAUGE, scratch_failing, "", "",                                                              \
      "1 if deep scrubs fail because the --data directory is full or unusable, otherwise 0.")      \
    X(GAUGE, nodes_silent, "", "", "Storage nodes that did not respond in the last scrub run.")    \
    X(GAUGE, groups_clean, "", "", "Groups whose latest scrub results are all clean.")             \
    X(GAUGE, groups_damaged, "", "", "Groups whose latest scrub results show damage.")             \
    X(GAUGE, groups_not_run, "", "",                                                               \
      "Groups whose latest scrub results show no damage but include a check that could not "       \
      "run. A group's first check does not count, because the group may still be starting.")       \
    X(GAUGE, regions_differing_groups, "", "",                                                     \
      "Groups of global tables whose items differed from those of another region in their latest " \
      "comparison.")                                                                               \
    X(GAUGE, regions_not_compared_groups, "", "",                                                  \
      "Groups of global tables that their latest deep scrub could not compare with every region.") \
    X(GAUGE, regions_not_compared_seconds, "seconds", "",                                          \
      "Time for which regions_not_compared_groups has been above 0 without interruption.")         \
    X(COUNTER, region_keys_total, "", "result",                                                    \
      "Keys of global tables that were compared with another region, or skipped because of a "     \
      "recent write, by result (compared or skipped).")                                            \
    X(GAUGE, findings, "", "", "Damage findings in the latest results of this scrubber.")          \
    X(HISTOGRAM, pass_seconds, "seconds", "depth",                                                 \
      "Duration of a scrub run, by depth (quick or deep).")

DAEMON_METRICS(scrubber_metrics, "scrubber", SCRUBBER_METRICS)

#endif
