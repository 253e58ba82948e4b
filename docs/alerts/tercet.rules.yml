# Alarms on Tercet's own metrics, as Prometheus rules. Load with rule_files; every daemon serves /metrics on its --admin-listen.
# Jobs are expected to be named tercet-DAEMON, as in prometheus.yml beside this file. docs/alerts/README.md: which fault brings which alarm, and when.
# severity: page (somebody acts now), ticket (within a day). tools/lint/alerts.py checks that each metric and each runbook exists, that ranges
# cover four scrapes at Prometheus' default interval, and that each alarm has its test in tercet.test.yml.
groups:
  - name: tercet-service
    rules:
      - alert: TercetNothingServed
        expr: max(tercet_router_serving) == 0 or absent(tercet_router_serving)
        labels: {severity: page}
        annotations:
          summary: "no router reaches a storage leader: no request can be served"
          runbook: docs/runbooks/failing-requests.md
      - alert: TercetGroupsLeaderless
        expr: max(tercet_storage_leaderless_seconds) > 15
        labels: {severity: page}
        annotations:
          summary: "groups have no leader for {{ $value }} s: their tables serve nothing"
          runbook: docs/runbooks/lost-quorum.md
      - alert: TercetCanaryFails
        expr: 1 - sum by (router) (rate(tercet_canary_requests_total{outcome="ok"}[5m])) / sum by (router) (rate(tercet_canary_requests_total[5m])) > 0.05
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.router }}: {{ $value | humanizePercentage }} of the canaries' requests fail"
          runbook: docs/runbooks/failing-requests.md
      - alert: TercetCanaryInconsistent
        expr: increase(tercet_canary_inconsistent_total[1h]) > 0
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.router }}: a read contradicts an acknowledged write: data was lost or is stale"
          runbook: docs/runbooks/damaged-page.md
      - alert: TercetRouterErrors
        expr: sum by (instance) (rate(tercet_router_failed_total[5m])) / sum by (instance) (rate(tercet_router_request_seconds_count[5m])) > 0.01
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.instance }}: {{ $value | humanizePercentage }} of the requests fail for the service's own fault (5xx)"
          runbook: docs/runbooks/failing-requests.md
      - alert: TercetTableUnavailable
        expr: sum by (table) (rate(tercet_router_table_failed_total[5m])) / sum by (table) (rate(tercet_router_table_requests_total[5m])) > 0.0001
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.table }} misses the objective of 99.99 %: {{ $value | humanizePercentage }} of its requests failed in five minutes"
          runbook: docs/runbooks/failing-requests.md
      - alert: TercetRouterSlow
        expr: histogram_quantile(0.99, sum by (instance, le) (rate(tercet_router_request_seconds_bucket{op=~"GetItem|PutItem|UpdateItem|DeleteItem"}[5m]))) > 0.5
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }}: one of a hundred item requests takes longer than {{ $value | humanizeDuration }}"
          runbook: docs/runbooks/failing-requests.md
      - alert: TercetNodeOverloaded
        expr: max by (instance) (tercet_storage_extra_refused_permille) > 0
        for: 10m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }} is asked for more than it can do: it throttles tables beyond their provisioned throughput"
          runbook: docs/runbooks/overloaded-node.md
  - name: tercet-daemons
    rules:
      - alert: TercetKindGone
        expr: max by (job) (up{job=~"tercet.*"}) == 0
        for: 1m
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.job }}: none of them answers"
          runbook: docs/runbooks/daemon-down.md
      - alert: TercetDaemonDown
        expr: up{job=~"tercet.*"} == 0
        for: 2m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }} ({{ $labels.job }}) does not answer"
          runbook: docs/runbooks/daemon-down.md
      - alert: TercetDaemonNotReady
        expr: process_ready == 0
        for: 10m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }}: runs, but /readyz says no, and why"
          runbook: docs/runbooks/daemon-down.md
      - alert: TercetDaemonRestarts
        expr: changes(process_start_time_seconds{job=~"tercet.*"}[30m]) > 3
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }}: started {{ $value }} times within half an hour"
          runbook: docs/runbooks/daemon-down.md
      - alert: TercetNoAutoadmin
        expr: max(tercet_autoadmin_holder) == 0 or absent(tercet_autoadmin_holder)
        for: 5m
        labels: {severity: page}
        annotations:
          summary: "no autoadmin acts: tables are neither made nor dropped, lost replicas are not placed anew"
          runbook: docs/runbooks/daemon-down.md
      - alert: TercetMemoryShort
        expr: process_resident_memory_bytes{job=~"tercet.*"} / process_memory_limit_bytes > 0.9
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }}: uses {{ $value | humanizePercentage }} of the memory that it may have"
          runbook: docs/runbooks/daemon-down.md
      - alert: TercetFilesShort
        expr: process_open_fds{job=~"tercet.*"} / process_max_fds > 0.9
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }}: has {{ $value | humanizePercentage }} of the files open that it may (LimitNOFILE)"
          runbook: docs/runbooks/daemon-down.md
      - alert: TercetCertificateEnds
        expr: (tercet_rpc_certificate_end_seconds > 0) - time() < 14 * 86400 or (tercet_router_https_certificate_end_seconds > 0) - time() < 14 * 86400
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }}: a certificate ends in {{ $value | humanizeDuration }}"
          runbook: docs/runbooks/certificates.md
      - alert: TercetCertificateEnded
        expr: (tercet_rpc_certificate_end_seconds > 0) - time() < 86400 or (tercet_router_https_certificate_end_seconds > 0) - time() < 86400
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.instance }}: a certificate ends within a day, or has ended: new connections fail then"
          runbook: docs/runbooks/certificates.md
  - name: tercet-disk
    rules:
      - alert: TercetDiskNoNewReplicas
        expr: tercet_storage_disk_fill >= 1
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }}: disk above --disk-no-replicas-permille, takes no new replica"
          runbook: docs/runbooks/full-disk.md
      - alert: TercetDiskNoLeaders
        expr: tercet_storage_disk_fill >= 2
        for: 1m
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.instance }}: disk above --disk-no-leaders-permille, gives its leaderships away"
          runbook: docs/runbooks/full-disk.md
      - alert: TercetDiskNoWrites
        expr: tercet_storage_disk_fill >= 3 or rate(tercet_storage_refused_disk_total[5m]) > 0
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.instance }}: disk above --disk-no-writes-permille, user writes are refused, deletes go on"
          runbook: docs/runbooks/full-disk.md
      - alert: TercetLogFull
        expr: rate(tercet_storage_refused_full_total[5m]) > 0
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.instance }}: writes refused for lack of log space"
          runbook: docs/runbooks/full-disk.md
      - alert: TercetDiskSlow
        expr: tercet_storage_disk_slow == 1
        for: 1m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }}: log writes take too long, leaderships are given away"
          runbook: docs/runbooks/slow-disk.md
      - alert: TercetDiskHangs
        expr: tercet_storage_disk_write_outstanding_ms > 5000
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.instance }}: one log write is out for more than 5 s"
          runbook: docs/runbooks/slow-disk.md
      - alert: TercetDiskFailed
        expr: tercet_storage_disk_errors_day >= 1
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.instance }}: the disk failed a write or sync within a day"
          runbook: docs/runbooks/failed-sync.md
      - alert: TercetStoreDrains
        expr: tercet_storage_disk_draining == 1
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.instance }}: the store asks to be emptied because of its disk"
          runbook: docs/runbooks/failed-sync.md
  - name: tercet-damage
    rules:
      - alert: TercetLogRot
        expr: increase(tercet_storage_log_rot_total[1h]) > 0
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }}: log entries were unreadable and are fetched from the other replicas"
          runbook: docs/runbooks/corrupt-log.md
      - alert: TercetStoreRolledBack
        expr: tercet_storage_replicas_rolled_back > 0
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.instance }}: the node runs on an old copy of its data, and its replicas do not vote"
          runbook: docs/runbooks/rolled-back.md
      - alert: TercetGroupsDiverged
        expr: tercet_storage_replicas_diverged > 0
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.instance }}: groups have diverged after a rollback and serve nothing until an operator chooses a side"
          runbook: docs/runbooks/rolled-back.md
      - alert: TercetGroupsBehindArchive
        expr: tercet_storage_replicas_behind_archive > 0
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.instance }}: groups lack log entries that the archive has"
          runbook: docs/runbooks/rolled-back.md
      - alert: TercetReplicaDamaged
        expr: increase(tercet_storage_damage_found_total[1h]) > 0
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }}: a replica was found damaged and asks for a copy"
          runbook: docs/runbooks/damaged-page.md
      - alert: TercetScrubFoundDamage
        expr: tercet_scrubber_groups_damaged > 0
        labels: {severity: page}
        annotations:
          summary: "{{ $value }} groups differ between copies or from the archive"
          runbook: docs/runbooks/damaged-page.md
      - alert: TercetBackupDamaged
        expr: max by (table, backup) (tercet_scrubber_backup_damaged) > 0
        labels: {severity: page}
        annotations:
          summary: "Backup {{ $labels.backup }} of table {{ $labels.table }} cannot be restored"
          runbook: docs/runbooks/damaged-backup.md
      - alert: TercetRecoveryWindowDamaged
        expr: max by (table) (tercet_scrubber_window_damaged) > 0
        labels: {severity: page}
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
      - alert: TercetScrubNotRun
        expr: tercet_scrubber_groups_not_run > 0
        for: 1h
        labels: {severity: ticket}
        annotations:
          summary: "{{ $value }} groups could not be scrubbed: silence is not success"
          runbook: docs/runbooks/damaged-page.md
  - name: tercet-cluster
    rules:
      - alert: TercetGroupsShort
        expr: max(tercet_storage_groups_short) > 0 or max(tercet_storage_replicas_leaderless) > 0 or absent(tercet_storage_groups_short)
        for: 1m
        labels: {severity: page}
        annotations:
          summary: "groups with fewer than three durable logs, or without a leader that could count them"
          runbook: docs/runbooks/lost-node.md
      - alert: TercetGroupBlocked
        expr: max(tercet_autoadmin_groups_blocked) > 0
        for: 5m
        labels: {severity: page}
        annotations:
          summary: "a group cannot heal by itself; autoadmin's /status says which and why"
          runbook: docs/runbooks/lost-node.md
      - alert: TercetHealingHalted
        expr: tercet_autoadmin_heal_halted == 1 or tercet_autoadmin_halted == 1
        for: 1m
        labels: {severity: page}
        annotations:
          summary: "autoadmin's own safety checks stopped it"
          runbook: docs/runbooks/lost-node.md
      - alert: TercetTransactionStuck
        expr: max(tercet_storage_transaction_age_seconds) > 60
        for: 2m
        labels: {severity: ticket}
        annotations:
          summary: "an item has been locked by a transaction for {{ $value | humanizeDuration }} and refuses writes"
          runbook: docs/runbooks/stuck-transaction.md
      - alert: TercetClockWrong
        expr: tercet_storage_clock_wrong == 1
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }}: its clock is more than 2 s from the other nodes', whose time counts"
          runbook: docs/runbooks/wrong-clock.md
      - alert: TercetArchiveLate
        expr: max(tercet_storage_archive_late_seconds) > 600
        for: 1m
        labels: {severity: ticket}
        annotations:
          summary: "log entries wait for the archive for {{ $value | humanizeDuration }}; logs grow until it takes them"
          runbook: docs/runbooks/archive-down.md
      - alert: TercetJobStalled
        expr: max(tercet_backup_job_stalled_seconds) > 900 or max(tercet_scrubber_job_stalled_seconds) > 900
        for: 1m
        labels: {severity: ticket}
        annotations:
          summary: "a backup, restore, export or import has made no progress for {{ $value | humanizeDuration }}"
          runbook: docs/runbooks/job-stalled.md
      - alert: TercetRestoreFailed
        expr: increase(tercet_backup_restores_failed_total[1h]) > 0 or increase(tercet_scrubber_restores_failed_total[1h]) > 0
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }}: a restore failed permanently, and its new table was deleted"
          runbook: docs/runbooks/job-stalled.md
      - alert: TercetNoJobRunner
        expr: max(tercet_scrubber_jobs_enabled) == 0 unless max(process_ready{job="tercet-backup"}) == 1
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "no tercet-backup is ready, so backups, restores, exports and imports are waiting"
          runbook: docs/runbooks/job-stalled.md
      - alert: TercetMomentOld
        expr: max(tercet_scrubber_moment_seconds) > 900
        for: 1m
        labels: {severity: ticket}
        annotations:
          summary: "if all disks were lost now, the writes of the last {{ $value | humanizeDuration }} would be lost"
          runbook: docs/runbooks/lost-everything.md
      - alert: TercetArchiveFails
        expr: tercet_archiver_late_seconds > 300
        for: 1m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }}: the object store fails or refuses; /readyz says what it answers and what to do"
          runbook: docs/runbooks/archive-down.md
      - alert: TercetArchiveDoubted
        expr: increase(tercet_archiver_listings_refused_total[10m]) > 0
        for: 5m
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.instance }}: the store lists less than storage nodes know to be archived: a wrong bucket, or lost objects"
          runbook: docs/runbooks/archive-down.md
      - alert: TercetArchiveDiffers
        expr: increase(tercet_archiver_replicas_differ_total[1h]) > 0 or increase(tercet_archiver_archive_damaged_total[1h]) > 0
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.instance }}: two copies of one log differ, or an archived object is damaged"
          runbook: docs/runbooks/corrupt-log.md
