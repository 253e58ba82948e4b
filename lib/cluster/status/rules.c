/* The alert rules of docs/alerts that concern one daemon, evaluated on its report.
 *
 * A condition counts immediately, whereas an alert waits for it to persist. */
#include "cluster/status/status_private.h"

#include "cluster/status/samples.h"

enum {
    ARCHIVE_LAG_MAX_S = 30, /* the alerts wait for minutes; a healthy archive lags by seconds */
    CERTIFICATE_DAYS_MIN = 14,
    DAY_S = 86400,
    REKEY_STALLED_MAX_S = 3600,
    ITERATOR_AGE_MAX_S = 3600,
    NOT_COMPARED_MAX_S = 75 * 60, /* the scrubber retries after an hour */
};

enum measure {
    GAUGE,
    RECENT_INCREASE,
    HOUR_INCREASE,
};

/* A problem if the measure of the metric is above the limit. `text` is a pattern for
 * samples_describe. Only a gauge has labels there, because the samples of a counter are summed. */
struct rule {
    const char *metric;
    enum measure measure;
    double limit;
    const char *text;
    struct status_advice advice;
};

#define FOLLOW(alert, runbook) {alert, "Follow the runbook.", "docs/runbooks/" runbook ".md"}
#define FREE_SPACE(alert)                                                                          \
    {alert, "Free disk space, or add a machine.", "docs/runbooks/full-disk.md"}
#define CHECK_ARCHIVE(alert)                                                                       \
    {alert, "Check that an archiver reaches the object store.", "docs/runbooks/archive-down.md"}
#define READ_JOB_LOG(alert)                                                                        \
    {alert, "Check that daemon's log for the cause.", "docs/runbooks/job-stalled.md"}

/* Likely causes come before their consequences. */
static const struct rule rules[] = {
    {"process_recent_crashes",
     GAUGE,
     2,
     "it has crashed # times within 30 minutes",
     {"TercetDaemonRestarts", "Check its log for why it exited.", "docs/runbooks/daemon-down.md"}},
    {"tercet_root_key_failing",
     GAUGE,
     0,
     "the {role} root key {key} is unusable, so a restart may fail",
     {"TercetRootKeyUnusable", "Restore access to the key, and restart no daemon until then.",
      "docs/runbooks/root-key.md"}},
    {"tercet_storage_replicas_diverged",
     GAUGE,
     0,
     "# replicas have diverged after a rollback",
     {"TercetGroupsDiverged", "Choose the side to keep.", "docs/runbooks/rolled-back.md"}},
    {"tercet_storage_replicas_rolled_back", GAUGE, 0, "it runs on an old copy of its data",
     FOLLOW("TercetStoreRolledBack", "rolled-back")},
    {"tercet_storage_replicas_behind_archive", GAUGE, 0,
     "# replicas lack entries that the archive has",
     FOLLOW("TercetGroupsBehindArchive", "rolled-back")},
    {"tercet_storage_disk_write_outstanding_ms",
     GAUGE,
     5000,
     "a log write has been hanging for # ms",
     {"TercetDiskHangs", "Check the disk.", "docs/runbooks/slow-disk.md"}},
    {"tercet_storage_disk_errors_day",
     GAUGE,
     0,
     "the disk has failed # writes within a day",
     {"TercetDiskFailed", "Check the disk.", "docs/runbooks/failed-sync.md"}},
    {"tercet_storage_disk_draining",
     GAUGE,
     0,
     "it is being drained because of its disk",
     {"TercetStoreDrains", "Replace the disk once the node is empty.",
      "docs/runbooks/failed-sync.md"}},
    {"tercet_storage_disk_fill", GAUGE, 2, "the disk is so full that writes are rejected",
     FREE_SPACE("TercetDiskNoWrites")},
    {"tercet_storage_refused_disk_total", RECENT_INCREASE, 0,
     "# writes were rejected for lack of disk space", FREE_SPACE("TercetDiskNoWrites")},
    {"tercet_storage_disk_fill", GAUGE, 1, "the disk is too full to lead groups",
     FREE_SPACE("TercetDiskNoLeaders")},
    {"tercet_storage_disk_fill", GAUGE, 0, "the disk is too full for new replicas",
     FREE_SPACE("TercetDiskNoNewReplicas")},
    {"tercet_storage_key_rings_failing", GAUGE, 0, "a store cannot write its key ring",
     FOLLOW("TercetKeyChangeStalled", "key-change")},
    {"tercet_storage_rekey_stalled_seconds", GAUGE, REKEY_STALLED_MAX_S,
     "the change to its newest key has made no progress for # s",
     FOLLOW("TercetKeyChangeStalled", "key-change")},
    {"tercet_storage_disk_slow",
     GAUGE,
     0,
     "the disk is slow",
     {"TercetDiskSlow", "Check the disk.", "docs/runbooks/slow-disk.md"}},
    {"tercet_storage_clock_wrong",
     GAUGE,
     0,
     "its clock differs from the other nodes' clocks",
     {"TercetClockWrong", "Check the time synchronization of that machine.",
      "docs/runbooks/wrong-clock.md"}},
    {"tercet_storage_replicas_leaderless",
     GAUGE,
     0,
     "# of its groups have no leader",
     {"TercetGroupsLeaderless",
      "Check that the storage nodes run and reach each other; `tercet heal` lists the groups.",
      "docs/runbooks/lost-quorum.md"}},
    {"tercet_storage_groups_short",
     GAUGE,
     0,
     "a replica is missing in # of the groups that it leads",
     {"TercetGroupsShort", "Follow the repair with `tercet heal --watch`.",
      "docs/runbooks/lost-node.md"}},
    {"tercet_autoadmin_groups_blocked",
     GAUGE,
     0,
     "a group cannot heal or split automatically",
     {"TercetGroupBlocked", "Read the cause under `blocked` on its /status page.",
      "docs/runbooks/lost-node.md"}},
    {"tercet_autoadmin_heal_halted", GAUGE, 0, "a safety rule has stopped healing",
     FOLLOW("TercetHealingHalted", "lost-node")},
    {"tercet_autoadmin_halted", GAUGE, 0, "a safety rule has halted autoadmin",
     FOLLOW("TercetHealingHalted", "lost-node")},
    {"tercet_autoadmin_leader_zone_unknown",
     GAUGE,
     0,
     "no storage node is in the preferred leader zone {leader_zone}",
     {"", "Set --leader-zone to a zone that `tercet nodes` lists.", "docs/operating/stretched.md"}},
    {"tercet_archiver_listings_refused_total", RECENT_INCREASE, 0,
     "the archive lacks objects that were stored", CHECK_ARCHIVE("TercetArchiveDoubted")},
    {"tercet_archiver_late_groups", GAUGE, 0, "the logs of # groups cannot be archived",
     CHECK_ARCHIVE("TercetArchiveFails")},
    {"tercet_archiver_trim_failing", GAUGE, 0, "old bundles cannot be deleted",
     FOLLOW("TercetBundlesNotDeleted", "archive-down")},
    {"tercet_storage_archive_late_seconds", GAUGE, ARCHIVE_LAG_MAX_S,
     "log entries have been waiting for the archive for # s", CHECK_ARCHIVE("TercetArchiveLate")},
    {"tercet_scrubber_moment_seconds", GAUGE, ARCHIVE_LAG_MAX_S,
     "no restore point covers the last # s", CHECK_ARCHIVE("TercetMomentOld")},
    {"tercet_storage_replicas_with_archive_gap", GAUGE, 0,
     "the archived logs of # replicas have a gap, and no snapshot after it",
     FOLLOW("TercetArchiveGap", "archive-down")},
    {"tercet_storage_unarchived_dropped_total", HOUR_INCREASE, 0,
     "a full log dropped unarchived entries in the last hour",
     FOLLOW("TercetArchiveSkipped", "archive-down")},
    {"tercet_archiver_gaps_total", HOUR_INCREASE, 0,
     "an archived log was continued after a gap in the last hour",
     FOLLOW("TercetArchiveSkipped", "archive-down")},
    {"tercet_storage_refused_full_total", RECENT_INCREASE, 0,
     "# writes were rejected because the log is full", FOLLOW("TercetLogFull", "full-disk")},
    {"tercet_archiver_replicas_differ_total", HOUR_INCREASE, 0,
     "a replica's log differed from the archive in the last hour",
     FOLLOW("TercetArchiveDiffers", "corrupt-log")},
    {"tercet_archiver_archive_damaged_total", HOUR_INCREASE, 0,
     "an archived object was found damaged in the last hour",
     FOLLOW("TercetArchiveDiffers", "corrupt-log")},
    {"tercet_storage_log_rot_total", HOUR_INCREASE, 0,
     "log entries were unreadable in the last hour", FOLLOW("TercetLogRot", "corrupt-log")},
    {"tercet_storage_damage_found_total", HOUR_INCREASE, 0,
     "a replica was found damaged in the last hour",
     FOLLOW("TercetReplicaDamaged", "damaged-page")},
    {"process_checksum_mismatches_total", HOUR_INCREASE, 0,
     "it found # checksum mismatches in the last hour",
     FOLLOW("TercetChecksumMismatch", "checksum-mismatch")},
    {"tercet_canary_inconsistent_total", HOUR_INCREASE, 0,
     "# reads contradicted acknowledged writes in the last hour",
     FOLLOW("TercetCanaryInconsistent", "damaged-page")},
    {"tercet_scrubber_groups_damaged",
     GAUGE,
     0,
     "# groups differ between replicas or from the archive",
     {"TercetScrubFoundDamage", "List the damage with `tercet scrub`.",
      "docs/runbooks/damaged-page.md"}},
    {"tercet_scrubber_backup_damaged", GAUGE, 0,
     "it cannot restore backup {backup} of table {table}",
     FOLLOW("TercetBackupDamaged", "damaged-backup")},
    {"tercet_scrubber_window_damaged", GAUGE, 0,
     "a point in the recovery window of table {table} cannot be restored",
     FOLLOW("TercetRecoveryWindowDamaged", "damaged-backup")},
    {"tercet_scrubber_test_restore_overdue_seconds", GAUGE, 21600,
     "a test restore has been overdue for # s",
     FOLLOW("TercetTestRestoreOverdue", "damaged-backup")},
    {"tercet_scrubber_archive_failing_groups",
     GAUGE,
     0,
     "it keeps failing to snapshot or trim the archives of # groups",
     {"TercetSnapshotsFail", "Run `tercet scrub` to see the cause.",
      "docs/runbooks/scrub-behind.md"}},
    {"tercet_scrubber_deep_overdue_seconds", GAUGE, DAY_S,
     "a group has been waiting for a deep scrub for # s",
     FOLLOW("TercetScrubBehind", "scrub-behind")},
    {"tercet_storage_transaction_age_seconds",
     GAUGE,
     60,
     "a transaction has been locking an item for # s",
     {"TercetTransactionStuck", "List the items with `tercet transactions`.",
      "docs/runbooks/stuck-transaction.md"}},
    {"tercet_backup_job_stalled_seconds", GAUGE, 900, "a job has made no progress for # s",
     READ_JOB_LOG("TercetJobStalled")},
    {"tercet_scrubber_job_stalled_seconds", GAUGE, 900, "a job has made no progress for # s",
     READ_JOB_LOG("TercetJobStalled")},
    {"tercet_backup_restores_failed_total", HOUR_INCREASE, 0,
     "# restores have failed in the last hour", READ_JOB_LOG("TercetRestoreFailed")},
    {"tercet_scrubber_restores_failed_total", HOUR_INCREASE, 0,
     "# restores have failed in the last hour", READ_JOB_LOG("TercetRestoreFailed")},
    {"tercet_backup_copy_failing", GAUGE, 0, "its last update of the off-site copy failed",
     FOLLOW("TercetCopyFails", "copy-behind")},
    {"tercet_backup_copy_overdue_seconds", GAUGE, 900, "the off-site copy has been overdue for # s",
     FOLLOW("TercetCopyOld", "copy-behind")},
    {"tercet_backup_schedule_overdue_seconds", GAUGE, 900,
     "backup {backup} of table {table} has been overdue for # s",
     READ_JOB_LOG("TercetBackupOverdue")},
    {"tercet_streams_damaged_reads_total", HOUR_INCREASE, 0,
     "# reads of a stream found a damaged or missing log in the last hour",
     FOLLOW("TercetStreamDamaged", "streams")},
    {"tercet_streams_stalled_streams", GAUGE, 0, "the shards of # streams cannot be updated",
     FOLLOW("TercetStreamStalled", "streams")},
    {"tercet_trigger_batches_dropped_total", HOUR_INCREASE, 0,
     "triggers have dropped # batches in the last hour", FOLLOW("TercetTriggerDropped", "streams")},
    {"tercet_trigger_shards_lost_total", HOUR_INCREASE, 0,
     "# shards have expired undelivered in the last hour",
     FOLLOW("TercetTriggerDropped", "streams")},
    {"tercet_trigger_delivery_failures_total", RECENT_INCREASE, 0, "# deliveries have just failed",
     FOLLOW("TercetTriggerFails", "streams")},
    {"tercet_trigger_iterator_age_seconds", GAUGE, ITERATOR_AGE_MAX_S,
     "trigger {trigger} is # s behind", FOLLOW("TercetIteratorAgeHigh", "streams")},
    {"tercet_scrubber_regions_differing_groups", GAUGE, 0, "# groups differ from another region",
     FOLLOW("TercetRegionsDiffer", "regions-differ")},
    {"tercet_replicator_peer_clock_offset_seconds", GAUGE, 2,
     "the clock of region {peer} differs by # s",
     FOLLOW("TercetRegionClocksDiffer", "replication-lag")},
    {"tercet_replicator_backlog_age_seconds", GAUGE, 60,
     "writes have been waiting for region {peer} for # s",
     FOLLOW("TercetReplicationBacklog", "replication-lag")},
    {"tercet_replicator_stalled_tables", GAUGE, 0, "# global tables make no progress",
     FOLLOW("TercetGlobalTableStalled", "replication-lag")},
    {"tercet_replicator_floor_age_seconds", GAUGE, 3600,
     "the floor of a global table has not risen for # s",
     FOLLOW("TercetFloorOld", "replication-lag")},
    {"tercet_router_identity_unavailable", GAUGE, 0,
     "it cannot authenticate some or all IAM users and roles",
     FOLLOW("TercetIdentitiesUnavailable", "identities")},
    {"tercet_router_identity_age_seconds", GAUGE, 10,
     "its IAM identities are # s old, so revoked keys may still work",
     FOLLOW("TercetIdentitiesStale", "identities")},
    {"tercet_router_audit_failed_total", HOUR_INCREASE, 0,
     "# audit records could not be written in the last hour",
     FOLLOW("TercetAuditLogFails", "audit-log")},
};

static double counter_increase(const struct status_daemon *d, const struct rule *r) {
    const char *before =
        r->measure == HOUR_INCREASE ? d->report->counters_hour_ago : d->report->counters_recent;
    return samples_sum(d->report->metrics, r->metric, "", "") -
           samples_sum(before, r->metric, "", "");
}

static void add_sample_finding(struct status *s, const struct status_daemon *d, bool is_problem,
                               const struct status_advice *advice, const char *pattern,
                               struct sample seen) {
    struct tc_buf text = {0};
    samples_describe(seen, pattern, &text);
    status__add_for(s, d, is_problem, advice, "%s: %.*s", d->node,
                    TC_SLICE_ARGS(tc_buf_slice(&text)));
    tc_buf_deinit(&text);
}

static void apply_rule(struct status *s, const struct status_daemon *d, const struct rule *r) {
    const char *text = d->report->metrics;
    struct sample seen = {0};
    if (r->measure != GAUGE && (seen.value = counter_increase(d, r)) > r->limit)
        add_sample_finding(s, d, true, &r->advice, r->text, seen);
    while (r->measure == GAUGE && samples_next(&text, r->metric, &seen))
        if (seen.value > r->limit)
            add_sample_finding(s, d, true, &r->advice, r->text, seen);
}

/* ---- rules with arithmetic */

static void check_share(struct status *s, const struct status_daemon *d, const char *used,
                        const char *limit, const char *what, const struct status_advice *advice) {
    double available = samples_value(d->report->metrics, limit);
    double share = available > 0 ? samples_value(d->report->metrics, used) / available : 0;
    if (share > 0.9)
        status__add_for(s, d, true, advice, "%s uses %.0f %% of its %s", d->node, share * 100,
                        what);
}

double status_certificate_end_s(const struct status_daemon *d) {
    static const char *const metrics[] = {"tercet_rpc_certificate_end_seconds",
                                          "tercet_router_https_certificate_end_seconds",
                                          "tercet_replicator_certificate_end_seconds"};
    double first_s = 0;
    for (size_t i = 0; d->report && i < sizeof metrics / sizeof metrics[0]; i++) {
        double end_s = samples_value(d->report->metrics, metrics[i]);
        if (end_s != 0 && (first_s == 0 || end_s < first_s))
            first_s = end_s;
    }
    return first_s;
}

static void check_resources(struct status *s, const struct status_daemon *d) {
    static const struct status_advice
        memory = {"TercetMemoryShort", "Raise the limit, or lower --cache-bytes.",
                  "docs/runbooks/daemon-down.md"},
        files = {"TercetFilesShort",
                 "Raise its limit of open files: LimitNOFILE in systemd, or ulimits in Compose.",
                 "docs/runbooks/daemon-down.md"},
        ends = {"TercetCertificateEnds", "Run `tercet certificates renew DIRECTORY`.",
                "docs/runbooks/certificates.md"},
        ended = {"TercetCertificateEnded", "Run `tercet certificates renew DIRECTORY` now.",
                 "docs/runbooks/certificates.md"},
        no_archive = {"", "Set --archive for the archiver, the scrubber and tercet-backup.",
                      "docs/using/backups.md"};
    check_share(s, d, "process_resident_memory_bytes", "process_memory_limit_bytes", "memory limit",
                &memory);
    check_share(s, d, "process_open_fds", "process_max_fds", "limit of open files", &files);
    double end_s = status_certificate_end_s(d), days = (end_s - s->now_s) / DAY_S;
    if (end_s != 0 && days < 1)
        status__add_for(s, d, true, &ended, "%s: %s %s", d->node,
                        status__has_expired_https(s, d) ? "the HTTPS certificate" : "a certificate",
                        days > 0 ? "expires within a day" : "has expired");
    else if (end_s != 0 && days < CERTIFICATE_DAYS_MIN)
        status__add_for(s, d, true, &ends, "%s: a certificate expires in %.0f days", d->node, days);
    if (samples_value(d->report->metrics, "tercet_scrubber_moment_seconds") < 0)
        status__add_for(s, d, true, &no_archive, "%s has no archive, so nothing can be restored",
                        d->node);
}

/* Any restart during a scrub run leaves groups unchecked until the next run, so this starts as a
 * warning. It becomes a problem if checks had also failed to run an hour ago. */
static void check_unscrubbed(struct status *s, const struct status_daemon *d) {
    static const struct status_advice not_run = {
        "TercetScrubNotRun", "Run `tercet scrub`, or wait for the next scrub run.",
        "docs/runbooks/damaged-page.md"};
    double groups = samples_value(d->report->metrics, "tercet_scrubber_groups_not_run");
    bool has_lasted =
        samples_sum(d->report->counters_hour_ago, "tercet_scrubber_not_run_total", "", "") > 0;
    if (groups > 0)
        status__add_for(s, d, has_lasted, &not_run,
                        "%s: %.0f groups could not be checked in the last scrub run", d->node,
                        groups);
}

static void warn_of_drains(struct status *s, const struct status_daemon *d) {
    static const struct status_advice draining = {
        "", "Remove the node once it is empty, or run `tercet drain NODE --cancel`.",
        "docs/runbooks/drain.md"};
    const char *text = d->report->metrics;
    for (struct sample one; samples_next(&text, "tercet_autoadmin_node_draining", &one);)
        add_sample_finding(s, d, false, &draining,
                           "{node} is being drained and accepts no replicas", one);
}

static void warn_of_shared_zones(struct status *s, const struct status_daemon *d) {
    static const struct status_advice shared = {
        "", "Make sure that three zones have a storage node that accepts replicas.",
        "docs/runbooks/drain.md"};
    double groups = samples_value(d->report->metrics, "tercet_autoadmin_groups_sharing_zone");
    if (groups > 0)
        status__add_for(
            s, d, false, &shared,
            "%s: %.0f groups have two replicas in one zone, and lose their quorum with it", d->node,
            groups);
}

static void warn_of_unmatched_schedules(struct status *s, const struct status_daemon *d) {
    static const struct status_advice unmatched = {
        "", "Correct or remove that entry of --backup-schedules.", "docs/using/backups.md"};
    const char *text = d->report->metrics;
    for (struct sample one; samples_next(&text, "tercet_backup_schedule_unmatched", &one);)
        add_sample_finding(s, d, false, &unmatched,
                           "the backup schedule for {selector} selects no table", one);
}

/* Only a warning, because any new consumer that starts at the oldest record has a high age. */
static void warn_of_slow_consumers(struct status *s, const struct status_daemon *d) {
    static const struct status_advice behind = FOLLOW("TercetIteratorAgeHigh", "streams");
    double age_s = samples_value(d->report->metrics, "tercet_streams_iterator_age_seconds");
    if (age_s > ITERATOR_AGE_MAX_S)
        status__add_for(s, d, false, &behind,
                        "%s: a consumer is reading records that are %.0f s old", d->node, age_s);
}

static void check_peers(struct status *s, const struct status_daemon *d) {
    static const struct status_advice unreachable =
        FOLLOW("TercetRegionUnreachable", "lost-region");
    const char *text = d->report->metrics;
    for (struct sample one; samples_next(&text, "tercet_replicator_peer_reachable", &one);)
        if (one.value == 0)
            add_sample_finding(s, d, true, &unreachable, "region {peer} is unreachable", one);
}

/* At first only a warning, because a new replica or a short outage also prevents a comparison. */
static void check_uncompared(struct status *s, const struct status_daemon *d) {
    static const struct status_advice not_run =
        FOLLOW("TercetRegionsNotCompared", "regions-differ");
    double groups =
        samples_value(d->report->metrics, "tercet_scrubber_regions_not_compared_groups");
    bool has_lasted =
        samples_value(d->report->metrics, "tercet_scrubber_regions_not_compared_seconds") >
        NOT_COMPARED_MAX_S;
    if (groups > 0)
        status__add_for(s, d, has_lasted, &not_run,
                        "%s: %.0f groups could not be compared with other regions", d->node,
                        groups);
}

static void check_each(struct status *s,
                       void (*check)(struct status *s, const struct status_daemon *d)) {
    for (size_t i = 0; i < s->daemon_count; i++)
        if (s->daemons[i].report)
            check(s, &s->daemons[i]);
}

void status_check_reports(struct status *s) {
    check_each(s, check_peers);
    for (size_t r = 0; r < sizeof rules / sizeof rules[0]; r++)
        for (size_t i = 0; i < s->daemon_count; i++)
            if (s->daemons[i].report)
                apply_rule(s, &s->daemons[i], &rules[r]);
    check_each(s, check_resources);
    check_each(s, status__check_rates);
    check_each(s, check_unscrubbed);
    check_each(s, check_uncompared);
    check_each(s, warn_of_drains);
    check_each(s, warn_of_shared_zones);
    check_each(s, warn_of_unmatched_schedules);
    check_each(s, warn_of_slow_consumers);
}
