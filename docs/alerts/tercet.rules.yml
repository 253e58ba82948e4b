# Prometheus alert rules for Tercet. Load them with rule_files. The rules expect jobs named tercet-DAEMON, as in prometheus.yml.
# The severity "page" needs action now, and "ticket" within a day. Only the last group pages, once for each fault. An alert joins a page
# through its labels "page" and "subject". See docs/alerts/README.md.
# tools/lint/alerts.py checks that every metric and runbook exists and that every range covers four scrapes at the default
# interval. It also runs the rules' tests in tests/alerts.
groups:
  - name: tercet-service
    rules:
      - record: tercet:best_probe:failure_ratio
        expr: min(1 - sum by (instance, router) (rate(tercet_canary_requests_total{outcome="ok"}[5m])) / sum by (instance, router) (rate(tercet_canary_requests_total[5m])))
      - record: tercet:router:failure_ratio
        expr: sum by (instance) (rate(tercet_router_failed_total[5m])) / sum by (instance) (rate(tercet_router_request_seconds_count[5m]))
      - record: tercet:table:failure_ratio
        expr: sum by (table) (rate(tercet_router_table_failed_total[5m])) / sum by (table) (rate(tercet_router_table_requests_total[5m])) > 0
      - alert: TercetNothingServed
        expr: max(tercet_router_serving) == 0 or absent(tercet_router_serving)
        labels: {severity: ticket, page: TercetOutage}
        annotations:
          summary: "No router can reach a storage leader, so no requests can be served"
          runbook: docs/runbooks/failing-requests.md
      - alert: TercetGroupsLeaderless
        expr: max(tercet_storage_leaderless_seconds) > 15
        labels: {severity: ticket, page: TercetRequestsFail}
        annotations:
          summary: "Some groups have had no leader for {{ $value }} s and cannot serve writes or consistent reads"
          runbook: docs/runbooks/lost-quorum.md
      - alert: TercetCanaryFails
        expr: 1 - sum by (router) (rate(tercet_canary_requests_total{outcome="ok"}[5m])) / sum by (router) (rate(tercet_canary_requests_total[5m])) > 0.05
        labels: {severity: ticket, page: TercetRouterFault}
        annotations:
          summary: "{{ $value | humanizePercentage }} of the canaries' requests to {{ $labels.router }} are failing"
          runbook: docs/runbooks/failing-requests.md
      - alert: TercetLoadBalancerFails
        # The load balancer is at fault only if it fails much more often than the best router behind it.
        expr: 1 - sum by (address) (rate(tercet_canary_balancer_requests_total{outcome="ok"}[5m])) / sum by (address) (rate(tercet_canary_balancer_requests_total[5m])) > scalar(clamp_min(5 * tercet:best_probe:failure_ratio, 0.05))
        labels: {severity: ticket, page: TercetRequestsFail, subject: "{{ $labels.address }}"}
        annotations:
          summary: "{{ $value | humanizePercentage }} of the canaries' requests to the load balancer {{ $labels.address }} are failing, although a router is serving"
          runbook: docs/runbooks/failing-requests.md
      - alert: TercetCanaryInconsistent
        expr: increase(tercet_canary_inconsistent_total[1h]) > 0
        labels: {severity: ticket, page: TercetDataLost, subject: writes}
        annotations:
          summary: "A read through {{ $labels.router }} contradicted an acknowledged write; data is stale or was lost"
          runbook: docs/runbooks/damaged-page.md
      - alert: TercetRouterErrors
        expr: tercet:router:failure_ratio > 0.01
        labels: {severity: ticket, page: TercetRouterFault}
        annotations:
          summary: "{{ $value | humanizePercentage }} of the requests to {{ $labels.instance }} are failing with a server error (5xx)"
          runbook: docs/runbooks/failing-requests.md
      - alert: TercetIdentitiesStale
        expr: tercet_router_identity_age_seconds > 60
        labels: {severity: ticket, page: TercetRouterFault, subject: identities}
        annotations:
          summary: "The IAM identities of {{ $labels.instance }} are {{ $value | humanizeDuration }} old, so revoked keys may still work"
          runbook: docs/runbooks/identities.md
      - alert: TercetIdentitiesUnavailable
        expr: tercet_router_identity_unavailable > 0
        for: 1m
        labels: {severity: ticket, page: TercetRouterFault, subject: identities}
        annotations:
          summary: "{{ $labels.instance }} cannot authenticate some or all IAM users and roles"
          runbook: docs/runbooks/identities.md
      - alert: TercetAuditLogFails
        expr: increase(tercet_router_audit_failed_total[1h]) > 0
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }} has lost audit records because its log is unwritable or too slow"
          runbook: docs/runbooks/audit-log.md
      - alert: TercetTableUnavailable
        expr: tercet:table:failure_ratio > 0.0001 or (tercet:table:failure_ratio > 0.00001 and on (table) max_over_time(tercet_autoadmin_table_global[1h]))
        labels: {severity: ticket}
        annotations:
          summary: "Table {{ $labels.table }} is missing its availability objective (99.99 %, or 99.999 % if global): {{ $value | humanizePercentage }} of its requests failed in the last five minutes"
          runbook: docs/runbooks/failing-requests.md
      - alert: TercetRouterSlow
        expr: histogram_quantile(0.99, sum by (instance, le) (rate(tercet_router_request_seconds_bucket{op=~"GetItem|PutItem|UpdateItem|DeleteItem"}[5m]))) > 0.5
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "The p99 latency of item requests on {{ $labels.instance }} is {{ $value | humanizeDuration }}"
          runbook: docs/runbooks/failing-requests.md
      - alert: TercetNodeOverloaded
        expr: max by (instance) (tercet_storage_extra_refused_permille) > 0
        for: 10m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }} is overloaded and is throttling traffic that exceeds the tables' provisioned throughput"
          runbook: docs/runbooks/overloaded-node.md
  - name: tercet-daemons
    rules:
      - alert: TercetKindGone
        expr: max by (job) (up{job=~"tercet.*"}) == 0
        for: 1m
        labels: {severity: ticket, page: TercetServiceLost, subject: "{{ $labels.job }}"}
        annotations:
          summary: "All instances of {{ $labels.job }} are unreachable"
          runbook: docs/runbooks/daemon-down.md
      - alert: TercetDaemonDown
        expr: up{job=~"tercet.*"} == 0
        for: 2m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }} ({{ $labels.job }}) is unreachable"
          runbook: docs/runbooks/daemon-down.md
      - alert: TercetDaemonNotReady
        expr: process_ready == 0
        for: 10m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }} is running but not ready; its /readyz page gives the reason"
          runbook: docs/runbooks/daemon-down.md
      - alert: TercetDaemonRestarts
        expr: changes(process_start_time_seconds{job=~"tercet.*"}[30m]) > 3
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }} has restarted {{ $value }} times in the last 30 minutes"
          runbook: docs/runbooks/daemon-down.md
      - alert: TercetNoAutoadmin
        expr: max(tercet_autoadmin_holder) == 0 or absent(tercet_autoadmin_holder)
        for: 5m
        labels: {severity: ticket, page: TercetServiceLost, subject: tercet-autoadmin}
        annotations:
          summary: "No autoadmin is active, so tables cannot be created or deleted and healing is limited"
          runbook: docs/runbooks/daemon-down.md
      - alert: TercetMemoryShort
        expr: process_resident_memory_bytes{job=~"tercet.*"} / process_memory_limit_bytes > 0.9
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }} is using {{ $value | humanizePercentage }} of its memory limit"
          runbook: docs/runbooks/daemon-down.md
      - alert: TercetFilesShort
        expr: process_open_fds{job=~"tercet.*"} / process_max_fds > 0.9
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }} is using {{ $value | humanizePercentage }} of its open file limit (LimitNOFILE)"
          runbook: docs/runbooks/daemon-down.md
      - alert: TercetRootKeyUnusable
        expr: tercet_root_key_failing > 0
        for: 5m
        labels: {severity: ticket, page: TercetRootKeyFault}
        annotations:
          summary: "{{ $labels.instance }} cannot use the root key {{ $labels.key }}, and may be unable to restart"
          runbook: docs/runbooks/root-key.md
      - alert: TercetKeyChangeStalled
        expr: tercet_storage_key_rings_failing > 0 or tercet_storage_rekey_stalled_seconds > 3600
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }} cannot write a key ring, or cannot finish rewriting its files with the newest key"
          runbook: docs/runbooks/key-change.md
      - alert: TercetCertificateEnds
        expr: (tercet_rpc_certificate_end_seconds > 0) - time() < 14 * 86400 or (tercet_router_https_certificate_end_seconds > 0) - time() < 14 * 86400 or (tercet_replicator_certificate_end_seconds > 0) - time() < 14 * 86400
        labels: {severity: ticket}
        annotations:
          summary: "A certificate of {{ $labels.instance }} expires in {{ $value | humanizeDuration }}"
          runbook: docs/runbooks/certificates.md
      - alert: TercetCertificateEnded
        expr: (tercet_rpc_certificate_end_seconds > 0) - time() < 86400 or (tercet_router_https_certificate_end_seconds > 0) - time() < 86400 or (tercet_replicator_certificate_end_seconds > 0) - time() < 86400
        labels: {severity: ticket, page: TercetCertificateFault}
        annotations:
          summary: "A certificate of {{ $labels.instance }} has expired or expires within a day; new connections fail after it expires"
          runbook: docs/runbooks/certificates.md
  - name: tercet-disk
    rules:
      - alert: TercetDiskNoNewReplicas
        expr: tercet_storage_disk_fill >= 1
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "Disk usage on {{ $labels.instance }} is above --disk-no-replicas-permille, so the node accepts no new replicas"
          runbook: docs/runbooks/full-disk.md
      - alert: TercetDiskNoLeaders
        expr: tercet_storage_disk_fill >= 2
        for: 1m
        labels: {severity: ticket, page: TercetDiskSpace}
        annotations:
          summary: "Disk usage on {{ $labels.instance }} is above --disk-no-leaders-permille, so the node is transferring its leaderships"
          runbook: docs/runbooks/full-disk.md
      - alert: TercetDiskNoWrites
        expr: tercet_storage_disk_fill >= 3 or rate(tercet_storage_refused_disk_total[5m]) > 0
        labels: {severity: ticket, page: TercetDiskSpace}
        annotations:
          summary: "Disk usage on {{ $labels.instance }} is above --disk-no-writes-permille, so the node rejects all client writes except deletes"
          runbook: docs/runbooks/full-disk.md
      - alert: TercetLogFull
        expr: rate(tercet_storage_refused_full_total[5m]) > 0
        labels: {severity: ticket, page: TercetDiskSpace}
        annotations:
          summary: "{{ $labels.instance }} is rejecting writes because its log is full"
          runbook: docs/runbooks/full-disk.md
      - alert: TercetArchiveGap
        expr: tercet_storage_replicas_with_archive_gap > 0
        for: 1m
        labels: {severity: ticket, page: TercetDataDamaged}
        annotations:
          summary: "{{ $labels.instance }} has groups that cannot be restored, because their archived logs have a gap"
          runbook: docs/runbooks/archive-down.md
      - alert: TercetArchiveSkipped
        expr: increase(tercet_storage_unarchived_dropped_total[1h]) > 0 or increase(tercet_archiver_gaps_total[1h]) > 0
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }} has skipped log entries that restores and streams will lack"
          runbook: docs/runbooks/archive-down.md
      - alert: TercetDiskSlow
        expr: tercet_storage_disk_slow == 1
        for: 1m
        labels: {severity: ticket}
        annotations:
          summary: "Log writes on {{ $labels.instance }} are slow, so the node is transferring its leaderships"
          runbook: docs/runbooks/slow-disk.md
      - alert: TercetDiskHangs
        expr: tercet_storage_disk_write_outstanding_ms > 5000
        labels: {severity: ticket, page: TercetDiskFault, subject: "{{ $labels.instance }}"}
        annotations:
          summary: "A log write on {{ $labels.instance }} has been pending for more than 5 s"
          runbook: docs/runbooks/slow-disk.md
      - alert: TercetDiskFailed
        expr: tercet_storage_disk_errors_day >= 1
        labels: {severity: ticket, page: TercetDiskFault, subject: "{{ $labels.instance }}"}
        annotations:
          summary: "A disk write or sync failed on {{ $labels.instance }} in the last 24 hours"
          runbook: docs/runbooks/failed-sync.md
      - alert: TercetStoreDrains
        expr: tercet_storage_disk_draining == 1
        labels: {severity: ticket, page: TercetDiskFault, subject: "{{ $labels.instance }}"}
        annotations:
          summary: "{{ $labels.instance }} is draining its replicas because its disk is failing or slow"
          runbook: docs/runbooks/failed-sync.md
  - name: tercet-damage
    rules:
      - alert: TercetLogRot
        expr: increase(tercet_storage_log_rot_total[1h]) > 0
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }} found unreadable log entries and is fetching them from other replicas"
          runbook: docs/runbooks/corrupt-log.md
      - alert: TercetStoreRolledBack
        expr: tercet_storage_replicas_rolled_back > 0
        labels: {severity: ticket, page: TercetReplicasLost}
        annotations:
          summary: "{{ $labels.instance }} is running on an old copy of its data, so its replicas do not vote"
          runbook: docs/runbooks/rolled-back.md
      - alert: TercetGroupsDiverged
        expr: tercet_storage_replicas_diverged > 0
        labels: {severity: ticket, page: TercetRequestsFail}
        annotations:
          summary: "Groups on {{ $labels.instance }} have diverged after a rollback and serve no requests until an operator chooses which data to keep"
          runbook: docs/runbooks/rolled-back.md
      - alert: TercetGroupsBehindArchive
        expr: tercet_storage_replicas_behind_archive > 0
        labels: {severity: ticket, page: TercetRequestsFail}
        annotations:
          summary: "Groups on {{ $labels.instance }} are missing log entries that the archive has"
          runbook: docs/runbooks/rolled-back.md
      - alert: TercetChecksumMismatch
        expr: increase(process_checksum_mismatches_total{job=~"tercet.*"}[1h]) > 0
        labels: {severity: ticket, page: TercetDataDamaged, subject: memory}
        annotations:
          summary: "{{ $labels.instance }} discarded an item that was damaged in memory or in transit"
          runbook: docs/runbooks/checksum-mismatch.md
      - alert: TercetReplicaDamaged
        expr: increase(tercet_storage_damage_found_total[1h]) > 0
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }} found a damaged replica and has requested a new copy from the leader"
          runbook: docs/runbooks/damaged-page.md
      - alert: TercetScrubFoundDamage
        expr: tercet_scrubber_groups_damaged > 0
        labels: {severity: ticket, page: TercetDataDamaged}
        annotations:
          summary: "The scrubber found {{ $value }} groups whose replicas differ from each other or from the archive"
          runbook: docs/runbooks/damaged-page.md
      - alert: TercetBackupDamaged
        expr: max by (table, backup) (tercet_scrubber_backup_damaged) > 0
        labels: {severity: ticket, page: TercetDataDamaged}
        annotations:
          summary: "Backup {{ $labels.backup }} of table {{ $labels.table }} cannot be restored"
          runbook: docs/runbooks/damaged-backup.md
      - alert: TercetRecoveryWindowDamaged
        expr: max by (table) (tercet_scrubber_window_damaged) > 0
        labels: {severity: ticket, page: TercetDataDamaged}
        annotations:
          summary: "A point in the recovery window of table {{ $labels.table }} cannot be restored"
          runbook: docs/runbooks/damaged-backup.md
      - alert: TercetTestRestoreOverdue
        expr: tercet_scrubber_test_restore_overdue_seconds > 21600
        for: 1h
        labels: {severity: ticket}
        annotations:
          summary: "A backup or recovery window has been due for a test restore for over six hours"
          runbook: docs/runbooks/damaged-backup.md
      - alert: TercetScrubBehind
        expr: tercet_scrubber_deep_overdue_seconds > 86400
        for: 1h
        labels: {severity: ticket}
        annotations:
          summary: "A group has been waiting for a deep scrub by {{ $labels.instance }} for over a day"
          runbook: docs/runbooks/scrub-behind.md
      - alert: TercetSnapshotsFail
        expr: tercet_scrubber_archive_failing_groups > 0
        for: 1h
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }} keeps failing to snapshot or trim a group's archive; tercet scrub shows the cause"
          runbook: docs/runbooks/scrub-behind.md
      - alert: TercetScrubNotRun
        expr: tercet_scrubber_groups_not_run > 0
        for: 1h
        labels: {severity: ticket}
        annotations:
          summary: "{{ $value }} groups could not be scrubbed, so damage to them may go undetected"
          runbook: docs/runbooks/damaged-page.md
  - name: tercet-cluster
    rules:
      - alert: TercetGroupsShort
        expr: max(tercet_storage_groups_short) > 0 or max(tercet_storage_replicas_leaderless) > 0 or absent(tercet_storage_groups_short)
        for: 1m
        labels: {severity: ticket, page: TercetReplicasLost}
        annotations:
          summary: "Some groups have fewer than three durable replicas, or have no leader"
          runbook: docs/runbooks/lost-node.md
      - alert: TercetGroupBlocked
        expr: max(tercet_autoadmin_groups_blocked) > 0
        for: 5m
        labels: {severity: ticket, page: TercetReplicasLost}
        annotations:
          summary: "A group cannot heal or split automatically; autoadmin's /status page shows the group and the reason"
          runbook: docs/runbooks/lost-node.md
      - alert: TercetHealingHalted
        expr: tercet_autoadmin_heal_halted == 1 or tercet_autoadmin_halted == 1
        for: 1m
        labels: {severity: ticket, page: TercetReplicasLost}
        annotations:
          summary: "A safety check has halted autoadmin; its /status page gives the reason"
          runbook: docs/runbooks/lost-node.md
      - alert: TercetTransactionStuck
        expr: max(tercet_storage_transaction_age_seconds) > 60
        for: 2m
        labels: {severity: ticket}
        annotations:
          summary: "A transaction has locked an item for {{ $value | humanizeDuration }}, which blocks writes to it"
          runbook: docs/runbooks/stuck-transaction.md
      - alert: TercetClockWrong
        expr: tercet_storage_clock_wrong == 1
        labels: {severity: ticket}
        annotations:
          summary: "The clock of {{ $labels.instance }} differs from the cluster's time by more than 2 s"
          runbook: docs/runbooks/wrong-clock.md
      - alert: TercetArchiveLate
        expr: max(tercet_storage_archive_late_seconds) > 600
        for: 1m
        labels: {severity: ticket}
        annotations:
          summary: "Log entries have been waiting for {{ $value | humanizeDuration }} to be archived; the logs grow until the archive catches up"
          runbook: docs/runbooks/archive-down.md
      - alert: TercetJobStalled
        expr: max(tercet_backup_job_stalled_seconds) > 900 or max(tercet_scrubber_job_stalled_seconds) > 900
        for: 1m
        labels: {severity: ticket}
        annotations:
          summary: "A backup, restore, export or import has made no progress for {{ $value | humanizeDuration }}"
          runbook: docs/runbooks/job-stalled.md
      - alert: TercetBackupOverdue
        expr: max by (table, backup) (tercet_backup_schedule_overdue_seconds) > 900
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "Backup {{ $labels.backup }} of table {{ $labels.table }} has been overdue for {{ $value | humanizeDuration }}"
          runbook: docs/runbooks/job-stalled.md
      - alert: TercetCopyFails
        expr: max_over_time(tercet_backup_copy_failing[5m]) > 0
        for: 15m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }} cannot update the off-site copy"
          runbook: docs/runbooks/copy-behind.md
      - alert: TercetCopyOld
        expr: tercet_backup_copy_overdue_seconds > 900
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "The off-site copy of {{ $labels.instance }} has been overdue for {{ $value | humanizeDuration }}"
          runbook: docs/runbooks/copy-behind.md
      - alert: TercetRestoreFailed
        expr: increase(tercet_backup_restores_failed_total[1h]) > 0 or increase(tercet_scrubber_restores_failed_total[1h]) > 0
        labels: {severity: ticket}
        annotations:
          summary: "A restore on {{ $labels.instance }} failed permanently, and its new table was deleted"
          runbook: docs/runbooks/job-stalled.md
      - alert: TercetNoJobRunner
        expr: max(tercet_scrubber_jobs_enabled) == 0 unless max(process_ready{job="tercet-backup"}) == 1
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "No tercet-backup daemon is ready, so backups, restores, exports and imports are waiting"
          runbook: docs/runbooks/job-stalled.md
      - alert: TercetMomentOld
        expr: max(tercet_scrubber_moment_seconds) > 900
        for: 1m
        labels: {severity: ticket}
        annotations:
          summary: "The latest restore point is {{ $value | humanizeDuration }} old; newer writes would be lost if all disks failed"
          runbook: docs/runbooks/lost-everything.md
      - alert: TercetArchiveFails
        expr: tercet_archiver_late_seconds > 300
        for: 1m
        labels: {severity: ticket, page: TercetServiceLost, subject: tercet-archiver}
        annotations:
          summary: "{{ $labels.instance }} cannot write to the archive; its /readyz page shows the object store's error"
          runbook: docs/runbooks/archive-down.md
      - alert: TercetBundlesNotDeleted
        expr: tercet_archiver_trim_failing == 1
        for: 15m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }} cannot delete old bundles, so the archive grows; its log shows the cause"
          runbook: docs/runbooks/archive-down.md
      - alert: TercetArchiveDoubted
        expr: increase(tercet_archiver_listings_refused_total[10m]) > 0
        for: 5m
        labels: {severity: ticket, page: TercetDataDamaged}
        annotations:
          summary: "{{ $labels.instance }} cannot find objects that were already archived; the bucket is wrong or objects were deleted"
          runbook: docs/runbooks/archive-down.md
      - alert: TercetArchiveDiffers
        expr: increase(tercet_archiver_replicas_differ_total[1h]) > 0 or increase(tercet_archiver_archive_damaged_total[1h]) > 0
        labels: {severity: ticket, page: TercetDataDamaged}
        annotations:
          summary: "{{ $labels.instance }} found that two copies of a log differ, or that an archived object is damaged"
          runbook: docs/runbooks/corrupt-log.md
  - name: tercet-streams
    rules:
      - alert: TercetIteratorAgeHigh
        expr: max(tercet_streams_iterator_age_seconds) > 3600 or max by (trigger) (tercet_trigger_iterator_age_seconds) > 3600
        for: 15m
        labels: {severity: ticket, page: TercetStreamsBehind}
        annotations:
          summary: "{{ with $labels.trigger }}Trigger {{ . }}{{ else }}A stream consumer{{ end }} is {{ $value | humanizeDuration }} behind; records expire after 24 hours"
          runbook: docs/runbooks/streams.md
      - alert: TercetStreamStalled
        expr: max(tercet_streams_stalled_streams) > 0
        for: 10m
        labels: {severity: ticket}
        annotations:
          summary: "The shards of {{ $value }} streams cannot be updated, so consumers may be waiting and the archive grows"
          runbook: docs/runbooks/streams.md
      - alert: TercetStreamDamaged
        expr: increase(tercet_streams_damaged_reads_total[1h]) > 0
        labels: {severity: ticket, page: TercetDataDamaged}
        annotations:
          summary: "{{ $labels.instance }} found a stream's log damaged or missing; consumers cannot read past that point"
          runbook: docs/runbooks/streams.md
      - alert: TercetTriggerFails
        expr: sum by (trigger) (increase(tercet_trigger_delivery_failures_total[5m])) > 0
        for: 10m
        labels: {severity: ticket}
        annotations:
          summary: "Deliveries of trigger {{ $labels.trigger }} keep failing"
          runbook: docs/runbooks/streams.md
      - alert: TercetTriggerDropped
        expr: sum by (trigger) (increase(tercet_trigger_batches_dropped_total[1h])) > 0 or sum by (trigger) (increase(tercet_trigger_shards_lost_total[1h])) > 0
        labels: {severity: ticket, page: TercetDataLost, subject: triggers}
        annotations:
          summary: "Trigger {{ $labels.trigger }} has dropped records without delivering them"
          runbook: docs/runbooks/streams.md
  - name: tercet-regions
    rules:
      - alert: TercetRegionUnreachable
        expr: min by (peer) (tercet_replicator_peer_reachable) == 0
        for: 5m
        labels: {severity: ticket, page: TercetRegionFault, subject: "{{ $labels.peer }}"}
        annotations:
          summary: "The region {{ $labels.peer }} is unreachable, so writes are not replicated to it"
          runbook: docs/runbooks/lost-region.md
      - alert: TercetReplicationSlow
        expr: histogram_quantile(0.99, sum by (peer, le) (rate(tercet_replicator_replication_latency_seconds_bucket[5m]))) > 4.3
        for: 10m
        labels: {severity: ticket}
        annotations:
          summary: "The p99 latency of replication to {{ $labels.peer }} is {{ $value | humanizeDuration }}"
          runbook: docs/runbooks/replication-lag.md
      - alert: TercetReplicationBacklog
        expr: max by (peer) (tercet_replicator_backlog_age_seconds) > 60
        for: 10m
        labels: {severity: ticket, page: TercetRegionFault, subject: "{{ $labels.peer }}"}
        annotations:
          summary: "Writes have been waiting for {{ $labels.peer }} for {{ $value | humanizeDuration }}, and would be lost with this region"
          runbook: docs/runbooks/replication-lag.md
      - alert: TercetFloorOld
        expr: max(tercet_replicator_floor_age_seconds) > 3600
        for: 15m
        labels: {severity: ticket}
        annotations:
          summary: "The floor of a global table has not risen for {{ $value | humanizeDuration }}, so tombstones and expired items accumulate"
          runbook: docs/runbooks/replication-lag.md
      - alert: TercetRegionClocksDiffer
        expr: max by (peer) (tercet_replicator_peer_clock_offset_seconds) > 2
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "The clock of {{ $labels.peer }} differs by {{ $value | humanizeDuration }}, so an earlier write can win a conflict"
          runbook: docs/runbooks/replication-lag.md
      - alert: TercetGlobalTableStalled
        expr: max(tercet_replicator_stalled_tables) > 0
        for: 15m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $value }} global tables make no progress"
          runbook: docs/runbooks/replication-lag.md
      - alert: TercetRegionsDiffer
        expr: tercet_scrubber_regions_differing_groups > 0
        labels: {severity: ticket, page: TercetDataDamaged, subject: regions}
        annotations:
          summary: "{{ $value }} groups have items that differ from those in another region"
          runbook: docs/runbooks/regions-differ.md
      - alert: TercetRegionsNotCompared
        expr: tercet_scrubber_regions_not_compared_groups > 0
        for: 75m # the scrubber retries after an hour
        labels: {severity: ticket}
        annotations:
          summary: "{{ $value }} groups could not be compared with other regions"
          runbook: docs/runbooks/regions-differ.md
  # A fault is a pair of the labels "page" and "subject". Prometheus evaluates a group in order, so a rule that reads its own
  # series gets the result of the previous evaluation. docs/alerts/README.md explains the ranks and the times.
  - name: tercet-pages
    rules:
      # A node exits when a write fails, and reports the failure only when it is back. By then its absence has paged.
      - record: tercet:disk_failure:paged
        expr: |
          group by (alertname, instance) (ALERTS{alertname="TercetDiskFailed"}) and on (instance) (
            tercet:disk_failure:paged
            or (min_over_time(up{job="tercet-storage"}[5m]) == 0 and on () tercet:fault:paged_at{page=~"Tercet(Outage|RequestsFail|ReplicasLost)"})
          )
      # Clients can avoid one failing router, but not all of them.
      - record: tercet:all_routers:failing
        expr: tercet:best_probe:failure_ratio > 0.05 or min(tercet:router:failure_ratio) > 0.01 or min(tercet_router_identity_unavailable) > 0
        labels: {page: TercetRequestsFail}
      # This repeats TercetNothingServed, because an alert of another group arrives up to one evaluation late.
      - record: tercet:all_routers:failing
        expr: absent(tercet_router_serving > 0)
        labels: {page: TercetOutage}
      - record: tercet:fault:active
        expr: |
          group by (page, subject) (
            (ALERTS{alertstate="firing", severity="ticket", page=~"Tercet.+"} unless on (alertname, instance) tercet:disk_failure:paged)
            or tercet:all_routers:failing
          )
      # A fault ends after five minutes without an alert, so one that comes and goes remains one fault.
      - record: tercet:fault:began_at
        expr: (tercet:fault:began_at or tercet:fault:active * time()) and max_over_time(tercet:fault:active[5m])
      - record: tercet:fault:waiting_since
        expr: tercet:fault:began_at and tercet:fault:active unless tercet:fault:paged_at
      # A page covers the faults of its own and lower ranks that began before this time, and does so until ten minutes after it ends.
      - record: tercet:fault:covers_until
        expr: max_over_time(tercet:fault:paged_at[10m]) + 300
      # A fault that affects clients covers more, and does so even before it pages.
      - record: tercet:client_faults:cover_until
        expr: |
          max(
            (tercet:fault:waiting_since{page="TercetOutage"} or tercet:fault:covers_until{page="TercetOutage"}) + Inf
            or tercet:fault:waiting_since{page="TercetRequestsFail"} + 600
            or tercet:fault:covers_until{page="TercetRequestsFail"} + 300
          )
      # The faults that have waited long enough for their cause to appear, and are not covered.
      - record: tercet:fault:due
        labels: {rank: "1"}
        expr: tercet:fault:waiting_since{page="TercetOutage"} < time() - 25
      - record: tercet:fault:due
        labels: {rank: "2"}
        expr: |
          tercet:fault:waiting_since{page="TercetRequestsFail"} < time() - 55
          unless on () (tercet:fault:active{page="TercetOutage"} or max_over_time(tercet:fault:paged_at{page="TercetOutage"}[4m]))
          unless tercet:fault:began_at < scalar(max(tercet:fault:paged_at{page="TercetRequestsFail"})) + 300
      - record: tercet:fault:due
        labels: {rank: "3"}
        expr: |
          tercet:fault:waiting_since{page=~"Tercet(DiskSpace|CertificateFault)"} < time() - 115
          unless tercet:fault:began_at < scalar(tercet:client_faults:cover_until)
      - record: tercet:fault:due
        labels: {rank: "4"}
        expr: |
          (
            tercet:fault:waiting_since{page=~"Tercet(ReplicasLost|DiskFault|RootKeyFault)"} < time() - 55
            or tercet:fault:waiting_since{page="TercetServiceLost"} < time() - 115
            or tercet:fault:waiting_since{page="TercetRouterFault"} < time() - 175
            # Streams and replication need time to catch up after an interruption.
            or (tercet:fault:waiting_since{page=~"Tercet(RegionFault|StreamsBehind)"} unless on () (
              max_over_time(tercet:fault:paged_at{page="TercetOutage"}[30m])
              or max_over_time(tercet:fault:active{subject=~"tercet-(streams|trigger|replicator)"}[30m])
            ))
          )
          unless tercet:fault:began_at < scalar(max(
            tercet:client_faults:cover_until
            or tercet:fault:waiting_since{page=~"Tercet(DiskSpace|CertificateFault)"} + 300
            or tercet:fault:covers_until{page!~"TercetData(Damaged|Lost)"}
          ))
      - record: tercet:fault:due
        labels: {rank: data}
        expr: |
          tercet:fault:waiting_since{page=~"TercetData(Damaged|Lost)"}
          unless tercet:fault:began_at < scalar(max(tercet:fault:covers_until{page=~"TercetData(Damaged|Lost)"}))
      # In each rank, only the oldest due fault pages. Its page lasts as long as the fault.
      - record: tercet:fault:paged_at
        expr: (tercet:fault:paged_at and tercet:fault:began_at) or group by (page, subject) (bottomk by (rank) (1, tercet:fault:due)) * time()
      - alert: TercetOutage
        expr: tercet:fault:paged_at{page="TercetOutage"}
        labels: {severity: page}
        annotations:
          summary: "No requests are being served"
          description: &alerts >-
            Run `tercet status` for the cause. These urgent alerts are firing:
            {{- range query `group by (alertname) (ALERTS{alertstate="firing", severity="ticket", page=~"Tercet.+"})` | sortByLabel "alertname" }}
            {{ .Labels.alertname }}{{ else }} none{{ end }}
          runbook: docs/runbooks/failing-requests.md
      - alert: TercetRequestsFail
        expr: tercet:fault:paged_at{page="TercetRequestsFail"}
        labels: {severity: page}
        annotations:
          summary: "Client requests are failing{{ with $labels.subject }} at the load balancer {{ . }}{{ end }}"
          description: *alerts
          runbook: docs/runbooks/failing-requests.md
      - alert: TercetDiskSpace
        expr: tercet:fault:paged_at{page="TercetDiskSpace"}
        labels: {severity: page}
        annotations:
          summary: "A disk or a log is nearly or completely full"
          description: *alerts
          runbook: docs/runbooks/full-disk.md
      - alert: TercetCertificateFault
        expr: tercet:fault:paged_at{page="TercetCertificateFault"}
        labels: {severity: page}
        annotations:
          summary: "A certificate has expired or expires within a day"
          description: *alerts
          runbook: docs/runbooks/certificates.md
      - alert: TercetReplicasLost
        expr: tercet:fault:paged_at{page="TercetReplicasLost"}
        labels: {severity: page}
        annotations:
          summary: "Some groups lack a replica or cannot heal, so another failure may stop them"
          description: *alerts
          runbook: docs/runbooks/lost-node.md
      - alert: TercetDiskFault
        expr: tercet:fault:paged_at{page="TercetDiskFault"}
        labels: {severity: page}
        annotations:
          summary: "The disk of {{ $labels.subject }} is failing or hanging"
          description: *alerts
          runbook: docs/runbooks/failed-sync.md
      - alert: TercetRootKeyFault
        expr: tercet:fault:paged_at{page="TercetRootKeyFault"}
        labels: {severity: page}
        annotations:
          summary: "A root key is unusable, so daemons may be unable to restart"
          description: *alerts
          runbook: docs/runbooks/root-key.md
      - alert: TercetServiceLost
        expr: tercet:fault:paged_at{page="TercetServiceLost"}
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.subject }} is down or cannot do its work"
          description: *alerts
          runbook: docs/runbooks/daemon-down.md
      - alert: TercetRouterFault
        expr: tercet:fault:paged_at{page="TercetRouterFault"}
        labels: {severity: page}
        annotations:
          summary: "A router {{ if $labels.subject }}cannot refresh its IAM identities{{ else }}is down or is failing requests{{ end }}"
          description: *alerts
          runbook: docs/runbooks/failing-requests.md
      - alert: TercetRegionFault
        expr: tercet:fault:paged_at{page="TercetRegionFault"}
        labels: {severity: page}
        annotations:
          summary: "Writes are not reaching the region {{ $labels.subject }} in time"
          description: *alerts
          runbook: docs/runbooks/lost-region.md
      - alert: TercetStreamsBehind
        expr: tercet:fault:paged_at{page="TercetStreamsBehind"}
        labels: {severity: page}
        annotations:
          summary: "A stream consumer or a trigger is over an hour behind; records expire after 24 hours"
          description: *alerts
          runbook: docs/runbooks/streams.md
      - alert: TercetDataDamaged
        expr: tercet:fault:paged_at{page="TercetDataDamaged"}
        labels: {severity: page}
        annotations:
          summary: "Damaged, missing or differing copies of data were found"
          description: *alerts
          runbook: docs/runbooks/damaged-page.md
      - alert: TercetDataLost
        expr: tercet:fault:paged_at{page="TercetDataLost"}
        labels: {severity: page}
        annotations:
          summary: "{{ if eq $labels.subject `triggers` }}A trigger has dropped records{{ else }}A read contradicted an acknowledged write{{ end }}"
          description: *alerts
          runbook: docs/runbooks/README.md
