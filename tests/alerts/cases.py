"""Test cases for the alert rules: a fault as it appears in /metrics, and the exact set of tickets that must fire.

The base series are those of a healthy cluster, scraped at Prometheus's default interval of one minute. Each case changes some of them from minute
BREAK on. A value is an open-ended promtool expression ("0+60" rises by 60 per minute), or None if the series disappears.
"""
BREAK = 10

DAEMONS = {
    "storage": ["storage-a", "storage-b", "storage-c"], "router": ["router-a", "router-b"], "memds": ["memds-a", "memds-b"],
    "gac": ["gac-a", "gac-b"], "archiver": ["archiver-a"], "scrubber": ["scrubber-a"], "autoadmin": ["autoadmin-a"],
    "canary": ["canary-a"], "backup": ["backup-a"], "streams": ["streams-a"], "trigger": ["trigger-a"], "replicator": ["replicator-a"],
}
GAUGES = {
    "storage": {
        "key_rings_failing": 0, "rekey_stalled_seconds": 0,
        "groups_short": 0, "replicas_leaderless": 0, "leaderless_seconds": 0, "disk_fill": 0, "disk_slow": 0, "disk_write_outstanding_ms": 0,
        "disk_errors_day": 0, "disk_draining": 0, "clock_wrong": 0, "archive_late_seconds": 20,
        "replicas_rolled_back": 0, "replicas_diverged": 0, "replicas_behind_archive": 0, "replicas_with_archive_gap": 0,
        "transaction_age_seconds": 0, "extra_refused_permille": 0},
    "router": {"serving": 1, "identity_age_seconds": 0, "identity_unavailable": 0, "https_certificate_end_seconds": 0},
    "archiver": {"trim_failing": 0, "late_seconds": 0},
    "scrubber": {"jobs_enabled": 0, "job_stalled_seconds": 0, "groups_damaged": 0, "groups_not_run": 0, "moment_seconds": 6,
                 "test_restore_overdue_seconds": 0, "deep_overdue_seconds": 0, "archive_failing_groups": 0,
                 "regions_differing_groups": 0,
                 "regions_not_compared_groups": 0},
    "replicator": {"floor_age_seconds": 40, "stalled_tables": 0, "certificate_end_seconds": 9000000},
    "backup": {"job_stalled_seconds": 0, "copy_failing": 0, "copy_overdue_seconds": 0},
    "streams": {"iterator_age_seconds": 1, "stalled_streams": 0},
    "autoadmin": {"holder": 1, "halted": 0, "heal_halted": 0, "groups_blocked": 0},
}
COUNTERS = {
    "storage": ["refused_disk_total", "refused_full_total", "unarchived_dropped_total", "log_rot_total", "damage_found_total"],
    "archiver": ["gaps_total", "listings_refused_total", "replicas_differ_total", "archive_damaged_total"],
    "router": ["failed_total", "audit_failed_total"],
    "backup": ["restores_failed_total"],
    "streams": ["damaged_reads_total"],
}


def series(name, job, node, **labels):
    labels = {"job": f"tercet-{job}", "instance": node, **labels}
    return name + "{" + ",".join(f'{k}="{v}"' for k, v in labels.items()) + "}"


def metric(node, name, **labels):
    """Return the series of one daemon's metric, given its short name."""
    job = node.split("-")[0]
    return series(f"tercet_{job}_{name}", job, node, **labels)


def process(node, name):
    return series(name, node.split("-")[0], node)


def peer(name, value, **labels):
    return {metric("replicator-a", name, peer="eu-west-1", **labels): value}


ROOT_KEY_FAILING = series("tercet_root_key_failing", "storage", "storage-a", key="vault:transit/tercet", role="primary")


def balancer(**rates):
    return {metric("canary-a", "balancer_requests_total", address="https://db", outcome=o): rate for o, rate in rates.items()}


BALANCER = balancer(ok="600+0", unreachable="0+60")


def healthy():
    all_series = {}
    for job, nodes in DAEMONS.items():
        for node in nodes:
            all_series[process(node, "up")] = "1"
            all_series |= {process(node, f"process_{n}"): v for n, v in {
                "ready": "1", "start_time_seconds": "1000", "resident_memory_bytes": "1000", "memory_limit_bytes": "10000",
                "open_fds": "100", "max_fds": "1000", "checksum_mismatches_total": "0"}.items()}
            all_series[series("tercet_rpc_certificate_end_seconds", job, node)] = "0"
            all_series |= {metric(node, n): str(v) for n, v in GAUGES.get(job, {}).items()}
            all_series |= {metric(node, n): "0" for n in COUNTERS.get(job, [])}
    for node in DAEMONS["router"]:
        all_series[metric(node, "request_seconds_count", op="GetItem")] = "0+6000"
        all_series[metric(node, "table_requests_total", table="t")] = "0+60000"
        all_series[metric(node, "table_failed_total", table="t")] = "0"
        for le, share in {"0.016777216": 5900, "0.268435456": 6000, "1.073741824": 6000, "+Inf": 6000}.items():
            all_series[metric(node, "request_seconds_bucket", op="GetItem", le=le)] = f"0+{share}"
        for outcome, rate in {"ok": 60, "timeout": 0, "unreachable": 0}.items():
            all_series[metric("canary-a", "requests_total", router=node, outcome=outcome)] = f"0+{rate}"
        all_series[metric("canary-a", "inconsistent_total", router=node)] = "0"
    all_series |= balancer(ok="0+60", unreachable="0")
    all_series |= {metric("autoadmin-a", "table_global", table="g"): "1", metric("router-a", "table_requests_total", table="g"): "0+1000000",
                   metric("router-a", "table_failed_total", table="g"): "0"}
    all_series[ROOT_KEY_FAILING] = "0"
    all_series[metric("scrubber-a", "backup_damaged", table="t", backup="b")] = "0"
    all_series[metric("backup-a", "schedule_overdue_seconds", table="t", backup="scheduled$1d")] = "0"
    all_series[metric("scrubber-a", "window_damaged", table="t")] = "0"
    for name in ("iterator_age_seconds", "delivery_failures_total", "batches_dropped_total", "shards_lost_total"):
        all_series[metric("trigger-a", name, trigger="t")] = "0"
    all_series |= peer("peer_reachable", "1") | peer("backlog_age_seconds", "1") | peer("peer_clock_offset_seconds", "1")
    for le in ("4.294967296", "17.179869184", "+Inf"):
        all_series |= peer("replication_latency_seconds_bucket", "0+600", le=le)
    return all_series


def gone(*nodes):
    """Return the changes for daemons that are down: their scrapes fail and their series end."""
    change = {k: None for node in nodes for k in healthy() if f'instance="{node}"' in k}
    return change | {process(node, "up"): "0" for node in nodes}


def storage(name, value, node="storage-a"):
    return {metric(node, name): value}


LEADERLESS = {metric("storage-a", "replicas_leaderless"): "12", metric("storage-a", "leaderless_seconds"): "60+60",
              process("storage-a", "process_ready"): "0"}
UNSERVED = {metric(r, "serving"): "0" for r in DAEMONS["router"]} | {process(r, "process_ready"): "0" for r in DAEMONS["router"]}

# name: (changed series, {minutes after the fault: alerts that fire at that time})
CASES = {
    "all is well": ({}, {1: "", 45: ""}),
    "one storage node is down": (
        gone("storage-b") | storage("groups_short", "5"), {0: "", 3: "TercetDaemonDown TercetGroupsShort"}),
    "a second one dies: what was short stays so": (
        gone("storage-b", "storage-c") | LEADERLESS | UNSERVED,
        {0: "TercetNothingServed TercetGroupsLeaderless", 4: "TercetDaemonDown TercetGroupsShort TercetNothingServed TercetGroupsLeaderless",
         20: "TercetDaemonDown TercetGroupsShort TercetNothingServed TercetGroupsLeaderless TercetDaemonNotReady"}),
    "all storage nodes are down": (
        gone(*DAEMONS["storage"]) | UNSERVED, {4: "TercetKindGone TercetDaemonDown TercetGroupsShort TercetNothingServed"}),
    "all routers are down": (gone(*DAEMONS["router"]), {0: "TercetNothingServed", 4: "TercetKindGone TercetDaemonDown TercetNothingServed"}),
    "the archiver is gone": (
        gone("archiver-a") | storage("archive_late_seconds", "60+60"),
        {3: "TercetKindGone TercetDaemonDown", 14: "TercetKindGone TercetDaemonDown TercetArchiveLate"}),
    "autoadmin is gone": (gone("autoadmin-a"), {7: "TercetKindGone TercetDaemonDown TercetNoAutoadmin"}),
    "a table's groups have no leader": (
        storage("leaderless_seconds", "30+60") | storage("replicas_leaderless", "4"),
        {0: "TercetGroupsLeaderless", 2: "TercetGroupsLeaderless TercetGroupsShort"}),
    "an election": (storage("leaderless_seconds", "3 0+0"), {0: "", 1: "", 5: ""}),
    "a canary's requests fail at one router": (
        {metric("canary-a", "requests_total", router="router-b", outcome="ok"): "600+0",
         metric("canary-a", "requests_total", router="router-b", outcome="unreachable"): "0+60"},
        {2: "TercetCanaryFails", 8: "TercetCanaryFails"}),
    "a canary reads what it did not write": (
        {metric("canary-a", "inconsistent_total", router="router-a"): "1"}, {1: "TercetCanaryInconsistent"}),
    "a router answers with errors": ({metric("router-a", "failed_total"): "0+600"}, {2: "TercetRouterErrors"}),
    "a router cannot refresh the identities": ({metric("router-a", "identity_age_seconds"): "5+60"}, {0: "", 2: "TercetIdentitiesStale"}),
    "a router cannot unwrap the identity ring": ({metric("router-a", "identity_unavailable"): "1"}, {0: "", 2: "TercetIdentitiesUnavailable"}),
    "a router cannot write its audit log": ({metric("router-a", "audit_failed_total"): "1"}, {1: "TercetAuditLogFails"}),
    "a table misses its objective": ({metric("router-a", "table_failed_total", table="t"): "0+18"}, {8: "TercetTableUnavailable"}),
    "a table fails within its objective": ({metric("router-a", "table_failed_total", table="t"): "0+9"}, {8: ""}),
    "a global table misses its objective": ({metric("router-a", "table_failed_total", table="g"): "0+11"}, {8: "TercetTableUnavailable"}),
    "a global table fails within its objective": ({metric("router-a", "table_failed_total", table="g"): "0+9"}, {8: ""}),
    "the load balancer fails": (BALANCER, {2: "TercetLoadBalancerFails"}),
    "the routers behind the load balancer fail": (
        BALANCER | {metric("canary-a", "requests_total", router=r, outcome=o): rate
                    for r in DAEMONS["router"] for o, rate in {"ok": "600+0", "timeout": "0+15"}.items()},
        {2: "TercetCanaryFails", 8: "TercetCanaryFails"}),
    "a router is slow": (
        {metric("router-a", "request_seconds_bucket", op="GetItem", le="0.016777216"): "59000+3000",
         metric("router-a", "request_seconds_bucket", op="GetItem", le="0.268435456"): "60000+3000"},
        {2: "", 11: "TercetRouterSlow"}),
    "one burst of requests is slow, as when a cluster starts": (
        {metric("router-a", "request_seconds_bucket", op="GetItem", le="+Inf"): "90000+6000"}, dict.fromkeys(range(8), "")),
    "a node is asked for too much": ({metric("storage-a", "extra_refused_permille"): "150"}, {8: "", 12: "TercetNodeOverloaded"}),
    "a daemon is not ready": ({process("memds-a", "process_ready"): "0"}, {5: "", 11: "TercetDaemonNotReady"}),
    "a daemon starts again and again": ({process("gac-a", "process_start_time_seconds"): "2000+60"}, {2: "", 5: "TercetDaemonRestarts"}),
    "memory": ({process("storage-c", "process_resident_memory_bytes"): "9500"}, {6: "TercetMemoryShort"}),
    "open files": ({process("storage-c", "process_open_fds"): "950"}, {6: "TercetFilesShort"}),
    "a certificate between daemons ends in ten days": (
        {series("tercet_rpc_certificate_end_seconds", "memds", "memds-a"): "864000"}, {1: "TercetCertificateEnds"}),
    "the certificate for clients has ended": (
        {metric("router-a", "https_certificate_end_seconds"): "60"}, {1: "TercetCertificateEnds TercetCertificateEnded"}),
    "autoadmin stopped itself": ({metric("autoadmin-a", "halted"): "1"}, {2: "TercetHealingHalted"}),
    "a group needs a person": ({metric("autoadmin-a", "groups_blocked"): "1"}, {6: "TercetGroupBlocked"}),
    "the key service is down": ({ROOT_KEY_FAILING: "1"}, {6: "TercetRootKeyUnusable"}),
    "a key ring cannot be written": (storage("key_rings_failing", "1"), {2: "", 6: "TercetKeyChangeStalled"}),
    "a rotation makes no progress": (storage("rekey_stalled_seconds", "3601+60"), {2: "", 6: "TercetKeyChangeStalled"}),
    "a disk fills": (storage("disk_fill", "1"), {6: "TercetDiskNoNewReplicas"}),
    "... further": (storage("disk_fill", "2"), {2: "TercetDiskNoLeaders", 6: "TercetDiskNoLeaders TercetDiskNoNewReplicas"}),
    "... and refuses writes": (storage("refused_disk_total", "0+60"), {2: "TercetDiskNoWrites"}),
    "no log space": (storage("refused_full_total", "0+60"), {2: "TercetLogFull"}),
    "a gap has no snapshot": (storage("replicas_with_archive_gap", "2"), {0: "", 2: "TercetArchiveGap"}),
    "a full log drops entries": (storage("unarchived_dropped_total", "0+60"), {2: "TercetArchiveSkipped"}),
    "the archiver accepts a gap": ({metric("archiver-a", "gaps_total"): "0+60"}, {2: "TercetArchiveSkipped"}),
    "a disk is slow": (storage("disk_slow", "1"), {2: "TercetDiskSlow"}),
    "a disk hangs": (storage("disk_write_outstanding_ms", "6000"), {0: "TercetDiskHangs"}),
    "a disk failed": (storage("disk_errors_day", "1"), {0: "TercetDiskFailed"}),
    "a store drains": (storage("disk_draining", "1"), {0: "TercetStoreDrains"}),
    "log rot": (storage("log_rot_total", "1"), {1: "TercetLogRot"}),
    "an old copy of a data directory": (storage("replicas_rolled_back", "4"), {0: "TercetStoreRolledBack"}),
    "an old copy has voted": (storage("replicas_diverged", "4"), {0: "TercetGroupsDiverged"}),
    "a quorum lacks archived entries": (storage("replicas_behind_archive", "4"), {0: "TercetGroupsBehindArchive"}),
    "a bit flips": ({process("router-a", "process_checksum_mismatches_total"): "0+1"}, {2: "TercetChecksumMismatch"}),
    "a damaged page": (storage("damage_found_total", "1"), {1: "TercetReplicaDamaged"}),
    "a scrub found damage": ({metric("scrubber-a", "groups_damaged"): "1"}, {0: "TercetScrubFoundDamage"}),
    "a damaged backup": ({metric("scrubber-a", "backup_damaged", table="t", backup="b"): "1"}, {0: "TercetBackupDamaged"}),
    "a damaged recovery window": ({metric("scrubber-a", "window_damaged", table="t"): "1"}, {0: "TercetRecoveryWindowDamaged"}),
    "test restores are behind": ({metric("scrubber-a", "test_restore_overdue_seconds"): "30000"}, {30: "", 61: "TercetTestRestoreOverdue"}),
    "deep scrubs are behind": ({metric("scrubber-a", "deep_overdue_seconds"): "90000"}, {30: "", 61: "TercetScrubBehind"}),
    "snapshots keep failing": ({metric("scrubber-a", "archive_failing_groups"): "1"}, {30: "", 61: "TercetSnapshotsFail"}),
    "no scrub ran": ({metric("scrubber-a", "groups_not_run"): "1"}, {30: "", 61: "TercetScrubNotRun"}),
    "nobody knows whether the archive is whole": ({metric("scrubber-a", "moment_seconds"): "0+60"}, {10: "", 18: "TercetMomentOld"}),
    "a job keeps failing": ({metric("backup-a", "job_stalled_seconds"): "0+60"}, {10: "", 18: "TercetJobStalled"}),
    "a job in the scrubber keeps failing": ({metric("scrubber-a", "job_stalled_seconds"): "0+60"}, {10: "", 18: "TercetJobStalled"}),
    "the off-site copy fails": ({metric("backup-a", "copy_failing"): "1"}, {10: "", 16: "TercetCopyFails"}),
    "the off-site copy is old": ({metric("backup-a", "copy_overdue_seconds"): "0+60"}, {10: "", 22: "TercetCopyOld"}),
    "a scheduled backup is overdue": (
        {metric("backup-a", "schedule_overdue_seconds", table="t", backup="scheduled$1d"): "0+60"}, {10: "", 22: "TercetBackupOverdue"}),
    "a restore failed": ({metric("backup-a", "restores_failed_total"): "1"}, {1: "TercetRestoreFailed"}),
    "tercet-backup was removed": ({process("backup-a", "up"): None, process("backup-a", "process_ready"): None}, {2: "", 12: "TercetNoJobRunner"}),
    "the scrubber runs the jobs": (
        {process("backup-a", "up"): None, process("backup-a", "process_ready"): None, metric("scrubber-a", "jobs_enabled"): "1"}, {12: ""}),
    "a consumer is behind": ({metric("streams-a", "iterator_age_seconds"): "4000"}, {10: "", 16: "TercetIteratorAgeHigh"}),
    "a trigger is behind": ({metric("trigger-a", "iterator_age_seconds", trigger="t"): "4000"}, {10: "", 16: "TercetIteratorAgeHigh"}),
    "a stream is stalled": ({metric("streams-a", "stalled_streams"): "1"}, {5: "", 11: "TercetStreamStalled"}),
    "a stream's log is damaged": ({metric("streams-a", "damaged_reads_total"): "1"}, {1: "TercetStreamDamaged"}),
    "one delivery fails": ({metric("trigger-a", "delivery_failures_total", trigger="t"): "1"}, {2: "", 12: ""}),
    "deliveries keep failing": ({metric("trigger-a", "delivery_failures_total", trigger="t"): "0+2"}, {5: "", 12: "TercetTriggerFails"}),
    "a batch is dropped": ({metric("trigger-a", "batches_dropped_total", trigger="t"): "1"}, {1: "TercetTriggerDropped"}),
    "a shard expires undelivered": ({metric("trigger-a", "shards_lost_total", trigger="t"): "1"}, {1: "TercetTriggerDropped"}),
    "a region is unreachable": (peer("peer_reachable", "0"), {3: "", 6: "TercetRegionUnreachable"}),
    "replication is slow": (peer("replication_latency_seconds_bucket", "6000+300", le="4.294967296"), {5: "", 16: "TercetReplicationSlow"}),
    "a backlog grows": (peer("backlog_age_seconds", "0+60"), {8: "", 14: "TercetReplicationBacklog"}),
    "a region's clock is wrong": (peer("peer_clock_offset_seconds", "3"), {3: "", 6: "TercetRegionClocksDiffer"}),
    "the floor stands still": ({metric("replicator-a", "floor_age_seconds"): "3700+60"}, {10: "", 16: "TercetFloorOld"}),
    "a global table is stalled": ({metric("replicator-a", "stalled_tables"): "1"}, {10: "", 16: "TercetGlobalTableStalled"}),
    "regions differ": ({metric("scrubber-a", "regions_differing_groups"): "1"}, {0: "TercetRegionsDiffer"}),
    "regions are not compared": ({metric("scrubber-a", "regions_not_compared_groups"): "1"}, {70: "", 76: "TercetRegionsNotCompared"}),
    "the region's certificate has expired": (
        {metric("replicator-a", "certificate_end_seconds"): "60"}, {1: "TercetCertificateEnds TercetCertificateEnded"}),
    "a transaction is stuck": (storage("transaction_age_seconds", "0+60"), {2: "", 4: "TercetTransactionStuck"}),
    "a wrong clock": (storage("clock_wrong", "1"), {0: "TercetClockWrong"}),
    "the object store fails": ({metric("archiver-a", "late_seconds"): "0+60"}, {3: "", 7: "TercetArchiveFails"}),
    "deletions are denied": ({metric("archiver-a", "trim_failing"): "1"}, {10: "", 17: "TercetBundlesNotDeleted"}),
    "the object store lists too little": ({metric("archiver-a", "listings_refused_total"): "0+6"}, {7: "TercetArchiveDoubted"}),
    "two copies of a log differ": ({metric("archiver-a", "replicas_differ_total"): "1"}, {1: "TercetArchiveDiffers"}),
}
