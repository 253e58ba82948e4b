/* `tercet status` names the cause of every alert, given the metrics that raise it. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "cluster/status/summary.h"
#include "daemon/kinds.h"
#include "source_dir.h"

#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define DOWN    "down"
#define UNREADY "unready"
#define SLOW(le, count)                                                                            \
    "tercet_router_request_seconds_bucket{op=\"PutItem\",le=\"" le "\"} " #count "\n"
#define REQUESTS(fast, all) SLOW("0.268435456", fast) SLOW("1.073741824", fast) SLOW("+Inf", all)

static const struct fault {
    const char *alert;
    const char *role;
    const char *metrics;
} faults[] = {
    {"TercetNothingServed", "router", "tercet_router_serving 0"},
    {"TercetGroupsLeaderless", "storage", "tercet_storage_replicas_leaderless 2"},
    {"TercetCanaryFails", "canary",
     "tercet_canary_requests_total{router=\"r\",outcome=\"ok\"} 50\n"
     "tercet_canary_requests_total{router=\"r\",outcome=\"timeout\"} 4"},
    {"TercetLoadBalancerFails", "canary",
     "tercet_canary_requests_total{router=\"r\",outcome=\"ok\"} 50\n"
     "tercet_canary_balancer_requests_total{address=\"b\",outcome=\"timeout\"} 4"},
    {"TercetCanaryInconsistent", "canary", "tercet_canary_inconsistent_total{router=\"r\"} 1"},
    {"TercetDaemonRestarts", "gac", "process_recent_crashes 3"},
    {"TercetIdentitiesStale", "router", "tercet_router_identity_age_seconds 11"},
    {"TercetIdentitiesUnavailable", "router", "tercet_router_identity_unavailable 1"},
    {"TercetAuditLogFails", "router", "tercet_router_audit_failed_total 1"},
    {"TercetTableUnavailable", "router", "tercet_router_table_failing_ppm{table=\"t\"} 101"},
    {"TercetRouterErrors", "router",
     "tercet_router_failed_total 3\ntercet_router_requests_total{op=\"Scan\",outcome=\"ok\"} 99"},
    {"TercetRouterSlow", "router",
     SLOW("0.268435456", 90) SLOW("1.073741824", 99) SLOW("+Inf", 99)},
    {"TercetNodeOverloaded", "storage",
     "tercet_storage_extra_refused_permille 1\ntercet_storage_throttled_node_total 1"},
    {"TercetKindGone", "archiver", DOWN},
    {"TercetDaemonDown", "gac", DOWN},
    {"TercetDaemonNotReady", "memds", UNREADY},
    {"TercetNoAutoadmin", "autoadmin", "tercet_autoadmin_holder 0"},
    {"TercetMemoryShort", "gac",
     "process_resident_memory_bytes 91\nprocess_memory_limit_bytes 100"},
    {"TercetFilesShort", "gac", "process_open_fds 91.000\nprocess_max_fds 100.000"},
    {"TercetCertificateEnds", "gac", "tercet_rpc_certificate_end_seconds 1000000"},
    {"TercetCertificateEnded", "router",
     "tercet_rpc_certificate_end_seconds 99000000\ntercet_router_https_certificate_end_seconds 5"},
    {"TercetRootKeyUnusable", "storage",
     "tercet_root_key_failing{key=\"vault:a/b\",role=\"primary\"} 1"},
    {"TercetKeyChangeStalled", "storage", "tercet_storage_rekey_stalled_seconds 3601"},
    {"TercetDiskNoNewReplicas", "storage", "tercet_storage_disk_fill 1"},
    {"TercetDiskNoLeaders", "storage", "tercet_storage_disk_fill 2"},
    {"TercetDiskNoWrites", "storage", "tercet_storage_disk_fill 3"},
    {"TercetLogFull", "storage", "tercet_storage_refused_full_total 1"},
    {"TercetArchiveGap", "storage", "tercet_storage_replicas_with_archive_gap 1"},
    {"TercetArchiveSkipped", "storage", "tercet_storage_unarchived_dropped_total 1"},
    {"TercetDiskSlow", "storage", "tercet_storage_disk_slow 1"},
    {"TercetDiskHangs", "storage", "tercet_storage_disk_write_outstanding_ms 5001"},
    {"TercetDiskFailed", "storage", "tercet_storage_disk_errors_day 1"},
    {"TercetStoreDrains", "storage", "tercet_storage_disk_draining 1"},
    {"TercetLogRot", "storage", "tercet_storage_log_rot_total 1"},
    {"TercetStoreRolledBack", "storage", "tercet_storage_replicas_rolled_back 1"},
    {"TercetGroupsDiverged", "storage", "tercet_storage_replicas_diverged 1"},
    {"TercetGroupsBehindArchive", "storage", "tercet_storage_replicas_behind_archive 1"},
    {"TercetChecksumMismatch", "router", "process_checksum_mismatches_total 1"},
    {"TercetReplicaDamaged", "storage", "tercet_storage_damage_found_total 1"},
    {"TercetScrubFoundDamage", "scrubber", "tercet_scrubber_groups_damaged 1"},
    {"TercetBackupDamaged", "scrubber", "tercet_scrubber_backup_damaged{table=\"t\"} 1"},
    {"TercetRecoveryWindowDamaged", "scrubber", "tercet_scrubber_window_damaged{table=\"t\"} 1"},
    {"TercetTestRestoreOverdue", "scrubber", "tercet_scrubber_test_restore_overdue_seconds 21601"},
    {"TercetScrubBehind", "scrubber", "tercet_scrubber_deep_overdue_seconds 86401"},
    {"TercetSnapshotsFail", "scrubber", "tercet_scrubber_archive_failing_groups 1"},
    {"TercetScrubNotRun", "scrubber", "tercet_scrubber_groups_not_run 1"},
    {"TercetGroupsShort", "storage", "tercet_storage_groups_short 1"},
    {"TercetGroupBlocked", "autoadmin", "tercet_autoadmin_groups_blocked 1"},
    {"TercetHealingHalted", "autoadmin", "tercet_autoadmin_heal_halted 1"},
    {"TercetTransactionStuck", "storage", "tercet_storage_transaction_age_seconds 61.5"},
    {"TercetClockWrong", "storage", "tercet_storage_clock_wrong 1"},
    {"TercetArchiveLate", "storage", "tercet_storage_archive_late_seconds 31"},
    {"TercetCopyFails", "backup", "tercet_backup_copy_failing 1"},
    {"TercetCopyOld", "backup", "tercet_backup_copy_overdue_seconds 901"},
    {"TercetBackupOverdue", "backup",
     "tercet_backup_schedule_overdue_seconds{table=\"t\",backup=\"scheduled$1d\"} 901"},
    {"TercetJobStalled", "backup", "tercet_backup_job_stalled_seconds 901"},
    {"TercetRestoreFailed", "backup", "tercet_backup_restores_failed_total 1"},
    {"TercetNoJobRunner", "backup", UNREADY},
    {"TercetMomentOld", "scrubber", "tercet_scrubber_moment_seconds 31"},
    {"TercetArchiveFails", "archiver", "tercet_archiver_late_groups 1"},
    {"TercetBundlesNotDeleted", "archiver", "tercet_archiver_trim_failing 1"},
    {"TercetArchiveDoubted", "archiver", "tercet_archiver_listings_refused_total 1"},
    {"TercetArchiveDiffers", "archiver", "tercet_archiver_replicas_differ_total 1"},
    {"TercetIteratorAgeHigh", "trigger", "tercet_trigger_iterator_age_seconds{trigger=\"t\"} 3601"},
    {"TercetStreamStalled", "streams", "tercet_streams_stalled_streams 1"},
    {"TercetStreamDamaged", "streams", "tercet_streams_damaged_reads_total 1"},
    {"TercetTriggerFails", "trigger", "tercet_trigger_delivery_failures_total{trigger=\"t\"} 1"},
    {"TercetTriggerDropped", "trigger", "tercet_trigger_batches_dropped_total{trigger=\"t\"} 1"},
    {"TercetRegionUnreachable", "replicator", "tercet_replicator_peer_reachable{peer=\"r\"} 0"},
    {"TercetReplicationSlow", "replicator",
     "tercet_replicator_replication_latency_seconds_bucket{le=\"4.294967296\"} 90\n"
     "tercet_replicator_replication_latency_seconds_bucket{le=\"+Inf\"} 99"},
    {"TercetReplicationBacklog", "replicator", "tercet_replicator_backlog_age_seconds 61"},
    {"TercetFloorOld", "replicator", "tercet_replicator_floor_age_seconds 3601"},
    {"TercetRegionClocksDiffer", "replicator", "tercet_replicator_peer_clock_offset_seconds 2.1"},
    {"TercetGlobalTableStalled", "replicator", "tercet_replicator_stalled_tables 1"},
    {"TercetRegionsDiffer", "scrubber", "tercet_scrubber_regions_differing_groups 1"},
    {"TercetRegionsNotCompared", "scrubber",
     "tercet_scrubber_regions_not_compared_groups 1\n"
     "tercet_scrubber_regions_not_compared_seconds 4501"},
};

static struct status status;

static Tercet__Pb__HealthReply *report(const char *metrics, const char *earlier) {
    Tercet__Pb__HealthReply *r = malloc(sizeof *r);
    assert_non_null(r);
    tercet__pb__health_reply__init(r);
    r->ready = strcmp(metrics, UNREADY) != 0;
    r->metrics = strdup(metrics);
    r->counters_recent = strdup(earlier);
    r->counters_hour_ago = strdup(earlier);
    return r;
}

/* One daemon of each role, of which one has these metrics. */
static void check(const char *role, const char *metrics, const char *earlier) {
    status_deinit(&status);
    status.is_complete = status.is_local = true;
    status.now_s = 1000;
    for (enum daemon_id id = 0; id < DAEMON_KIND_COUNT; id++) {
        const char *name = daemon_kinds[id].name;
        struct status_daemon *d = status_add_daemon(&status);
        const char *own = strcmp(name, "scrubber") == 0 ? "tercet_scrubber_jobs_enabled 0" : "";
        own = strcmp(name, role) == 0 ? metrics : own;
        *d = (struct status_daemon){.err = strcmp(own, DOWN) == 0 ? TC_EUNAVAILABLE : TC_OK};
        snprintf(d->role, sizeof d->role, "%s", name);
        snprintf(d->node, sizeof d->node, "%s-a", name);
        d->report = d->err == TC_OK ? report(own, strcmp(name, role) == 0 ? earlier : "") : NULL;
    }
    status_check(&status);
}

static bool has_problem(const char *alert) {
    for (size_t i = 0; i < status.finding_count; i++) {
        char path[512];
        snprintf(path, sizeof path, TC_SOURCE_DIR "/%s", status.findings[i].advice.runbook);
        FILE *runbook = fopen(path, "r");
        assert_non_null(runbook);
        fclose(runbook);
        if (status.findings[i].is_problem && strcmp(status.findings[i].advice.alert, alert) == 0)
            return true;
    }
    return false;
}

static void every_alert_is_a_problem(void **state) {
    (void)state;
    char line[512], alert[64];
    size_t found = 0;
    FILE *rules = fopen(TC_SOURCE_DIR "/docs/alerts/tercet.rules.yml", "r");
    assert_non_null(rules);
    while (fgets(line, sizeof line, rules) && !strstr(line, "- name: tercet-pages")) {
        if (sscanf(line, " - alert: %63s", alert) != 1)
            continue;
        check("", "", "");
        for (size_t i = 0; i < sizeof faults / sizeof faults[0]; i++)
            if (strcmp(faults[i].alert, alert) == 0)
                check(faults[i].role, faults[i].metrics,
                      REQUESTS(1, 1) "tercet_scrubber_not_run_total{check=\"regions\"} 1");
        if (!has_problem(alert))
            fail_msg("`tercet status` does not report %s", alert);
        found++;
    }
    fclose(rules);
    assert_int_equal(found, sizeof faults / sizeof faults[0]);
}

static void a_healthy_cluster_has_no_findings(void **state) {
    (void)state;
    const char *old = "tercet_storage_log_rot_total 1\ntercet_storage_refused_full_total 9\n";
    check("storage", old, old);
    assert_int_equal(status.finding_count, 0);
    check("storage", "# tercet_storage_disk_fill 1\ntercet_storage_disk_filler 1\n", "");
    assert_int_equal(status.finding_count, 0);
}

static void slow_first_requests_are_not_a_slow_router(void **state) {
    (void)state;
    check("router", REQUESTS(2, 50), "");
    assert_int_equal(status.finding_count, 0);
    check("router", REQUESTS(2, 50),
          "tercet_router_request_seconds_bucket{op=\"ListTables\",le=\"+Inf\"} 1");
    assert_int_equal(status.finding_count, 0);
    check("router", REQUESTS(12, 60), REQUESTS(2, 50));
    assert_int_equal(status.finding_count, 0);
}

static void a_limit_that_throttles_nothing_is_no_overload(void **state) {
    (void)state;
    check("storage",
          "tercet_storage_extra_refused_permille 100\ntercet_storage_throttled_node_total 5",
          "tercet_storage_throttled_node_total 5");
    assert_int_equal(status.finding_count, 0);
}

static void a_router_that_stays_slow_is_reported(void **state) {
    (void)state;
    check("router", REQUESTS(0, 53), REQUESTS(0, 50));
    assert_true(has_problem("TercetRouterSlow"));
    assert_string_equal(status.findings[0].text,
                        "router-a: 3 of the last 3 item requests took longer than 0.25 s");
    check("router", SLOW("0.268435456", 50) SLOW("1.073741824", 55) SLOW("+Inf", 55),
          REQUESTS(50, 50));
    assert_string_equal(status.findings[0].text,
                        "router-a: 5 of the last 5 item requests took longer than 0.25 s");
}

static void an_interrupted_scrub_is_a_warning_after_the_problems(void **state) {
    (void)state;
    check("scrubber", "tercet_scrubber_groups_not_run 1\ntercet_autoadmin_holder 0", "");
    assert_int_equal(status.finding_count, 2);
    assert_true(status.findings[0].is_problem);
    assert_false(status.findings[1].is_problem);
    assert_string_equal(status.findings[1].advice.alert, "TercetScrubNotRun");
}

static void a_missed_comparison_is_a_warning_despite_earlier_ones(void **state) {
    (void)state;
    check("scrubber",
          "tercet_scrubber_regions_not_compared_groups 1\n"
          "tercet_scrubber_regions_not_compared_seconds 4499",
          "tercet_scrubber_not_run_total{check=\"regions\"} 1");
    assert_int_equal(status.finding_count, 1);
    assert_int_equal(status_problem_count(&status), 0);
}

static void a_shared_zone_is_a_warning(void **state) {
    (void)state;
    check("autoadmin", "tercet_autoadmin_groups_sharing_zone 2", "");
    assert_int_equal(status.finding_count, 1);
    assert_int_equal(status_problem_count(&status), 0);
}

#define CAPACITY(units)                                                                            \
    "tercet_autoadmin_provisioned_units 90000\ntercet_autoadmin_zone_down_capacity_units " #units

static void throughput_beyond_a_known_capacity_is_a_warning(void **state) {
    (void)state;
    check("autoadmin", CAPACITY(0), "");
    assert_int_equal(status.finding_count, 0);
    check("autoadmin", CAPACITY(90000), "");
    assert_int_equal(status.finding_count, 0);
    check("autoadmin", CAPACITY(60000), "");
    assert_int_equal(status.finding_count, 1);
    assert_int_equal(status_problem_count(&status), 0);
    assert_non_null(strstr(status.findings[0].text, "30000 (50 %) more"));
}

static void a_slow_consumer_is_a_warning(void **state) {
    (void)state;
    check("streams", "tercet_streams_iterator_age_seconds 3601", "");
    assert_int_equal(status.finding_count, 1);
    assert_int_equal(status_problem_count(&status), 0);
}

static void archives_must_be_the_same(void **state) {
    (void)state;
    check("", "", "");
    status.daemons[4].report->archive = strdup("s3://archive/prod?endpoint=http://one");
    status.daemons[5].report->archive = strdup("s3://archive/prod?endpoint=http://two");
    status.daemons[6].report->archive = strdup("s3://copy/prod?endpoint=http://one");
    status_check(&status);
    assert_int_equal(status_problem_count(&status), 1);
    assert_string_equal(status.findings[0].text, "archiver-a uses the archive s3://archive/prod, "
                                                 "but backup-a uses s3://copy/prod");
}

static void expect_text(const char *metrics, const char *text) {
    check("gac", metrics, "");
    assert_int_equal(status.finding_count, 1);
    assert_string_equal(status.findings[0].text + strlen("gac-a: "), text);
}

static void labels_become_part_of_the_sentence(void **state) {
    (void)state;
    expect_text("tercet_root_key_failing{key=\"vault:a/b\",role=\"recovery\"} 1",
                "the recovery root key vault:a/b is unusable, so a restart may fail");
    expect_text("tercet_scrubber_window_damaged{table=\"orders\"} 1",
                "a point in the recovery window of table orders cannot be restored");
    expect_text("tercet_trigger_iterator_age_seconds{trigger=\"mail\"} 3601",
                "trigger mail is 3601 s behind");
    expect_text("tercet_replicator_peer_reachable{peer=\"eu-west-1\"} 0",
                "region eu-west-1 is unreachable");
    expect_text("tercet_replicator_peer_clock_offset_seconds{peer=\"eu-west-1\"} 3.2",
                "the clock of region eu-west-1 differs by 3 s");
    expect_text("tercet_replicator_backlog_age_seconds{peer=\"eu-west-1\"} 61",
                "writes have been waiting for region eu-west-1 for 61 s");
    expect_text("tercet_router_table_failing_ppm{table=\"orders\"} 101",
                "0.0101 % of the requests to table orders have failed in this five-minute window");
    expect_text("tercet_autoadmin_node_draining{node=\"storage-b\"} 1",
                "storage-b is being drained and accepts no replicas");
}

static void a_damaged_backup_is_named_in_plain_text(void **state) {
    (void)state;
    expect_text("tercet_scrubber_backup_damaged{table=\"t\",backup=\"a} \033b\"} 1",
                "it cannot restore backup a} ?b of table t");
    expect_text(
        "tercet_scrubber_backup_damaged{backup=\"#{table}\\n\\\",table=\\\"\\\\\",table=\"t\"} 1",
        "it cannot restore backup #{table}?\",table=\"\\ of table t");
    expect_text("tercet_scrubber_backup_damaged{table=\"t\",backup=\"cut\\} 1",
                "it cannot restore backup (unknown) of table t");
    expect_text("tercet_scrubber_backup_damaged 1",
                "it cannot restore backup (unknown) of table (unknown)");
}

#define RESTORE_POINT(known, age)                                                                  \
    "tercet_scrubber_restore_point_known " #known "\ntercet_scrubber_moment_seconds " #age

static void uptime_is_not_the_age_of_a_restore_point(void **state) {
    (void)state;
    check("scrubber", RESTORE_POINT(0, 2), "");
    assert_true(isnan(status_summarize(&status).restore_point_age_s));
    *status_add_daemon(&status) =
        (struct status_daemon){.report = report(RESTORE_POINT(1, 600), "")};
    assert_int_equal((int)status_summarize(&status).restore_point_age_s, 600);
    check("scrubber", "tercet_scrubber_moment_seconds 7", ""); /* an older release */
    assert_int_equal((int)status_summarize(&status).restore_point_age_s, 7);
    check("scrubber", "tercet_scrubber_moment_seconds -1", "");
    assert_true(isnan(status_summarize(&status).restore_point_age_s));
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(every_alert_is_a_problem),
        cmocka_unit_test(a_healthy_cluster_has_no_findings),
        cmocka_unit_test(slow_first_requests_are_not_a_slow_router),
        cmocka_unit_test(a_limit_that_throttles_nothing_is_no_overload),
        cmocka_unit_test(a_router_that_stays_slow_is_reported),
        cmocka_unit_test(an_interrupted_scrub_is_a_warning_after_the_problems),
        cmocka_unit_test(a_missed_comparison_is_a_warning_despite_earlier_ones),
        cmocka_unit_test(a_shared_zone_is_a_warning),
        cmocka_unit_test(throughput_beyond_a_known_capacity_is_a_warning),
        cmocka_unit_test(a_slow_consumer_is_a_warning),
        cmocka_unit_test(uptime_is_not_the_age_of_a_restore_point),
        cmocka_unit_test(archives_must_be_the_same),
        cmocka_unit_test(labels_become_part_of_the_sentence),
        cmocka_unit_test(a_damaged_backup_is_named_in_plain_text),
    };
    int failed = cmocka_run_group_tests_name("ctl_status", tests, NULL, NULL);
    status_deinit(&status);
    return failed;
}
