#include "shell.h"

#include "engine/store/store_activity.h"
#include "engine/store/store_encryption.h"

enum {
    CENSUS_NS_PER_REPLICA = 500000, /* every five seconds with 10,000 replicas */
    BUSIEST_INTERVAL_MS = 5000,
    BUSIEST_FROM_PERMILLE = 10, /* an idle store does not visit its replicas for this */
};

/* This visits every replica, so it runs less often on a node with many replicas. */
static void count_replicas(struct shell *s, uint64_t now_ns) {
    struct storage_metrics *m = s->metrics;
    size_t led = 0, all = 0, quiet = 0, active = 0;
    store_replica_counts(s->store, &led, &all);
    store_quiet_counts(s->store, &quiet, &active);
    struct store_heal_counts heals;
    store_heal_counts(s->store, &heals);
    struct store_outbox_counts pending;
    store_outbox_counts(s->store, &pending);
    struct store_txn_counts txns;
    store_txn_counts(s->store, &txns);
    struct store_run_counts runs = store_run_counts(s->store);
    daemon_metric_set(m->sorted_runs, (int64_t)runs.runs);
    daemon_metric_set(m->replicas_congested, (int64_t)runs.congested);
    daemon_metric_set(m->tree_file_bytes, (int64_t)runs.file_bytes);
    daemon_metric_set(m->transaction_locks, (int64_t)txns.locks);
    daemon_metric_set(m->transaction_age_seconds, (int64_t)txns.age_ns);
    daemon_metric_set(m->outbox_rows, (int64_t)pending.rows);
    daemon_metric_set(m->outbox_age_ms, (int64_t)pending.age_ms);
    daemon_metric_set(m->archive_late_seconds, (int64_t)store_archive_lag_ns(s->store));
    daemon_metric_set(m->groups_short, (int64_t)heals.short_groups);
    daemon_metric_set(m->heals_running, (int64_t)heals.running);
    daemon_metric_set(m->log_replicas, (int64_t)heals.log_replicas);
    daemon_metric_set(m->replicas, (int64_t)all);
    daemon_metric_set(m->replicas_led, (int64_t)led);
    daemon_metric_set(m->replicas_quiet, (int64_t)quiet);
    daemon_metric_set(m->replicas_active, (int64_t)active);
    shell_watch(s, now_ns);
    s->census_ns = now_ns + (uint64_t)all * CENSUS_NS_PER_REPLICA;
}

static void export_encryption(struct shell *s) {
    struct storage_metrics *m = s->metrics;
    struct store_encryption e = store_encryption(s->store);
    daemon_metric_set(m->key_generation, e.generation);
    daemon_metric_set(m->plain_stores, e.oldest_generation == 0);
    daemon_metric_set(m->rekey_pending, (int64_t)store_outdated_count(e.outdated));
    daemon_metric_set(m->rekey_stalled_seconds, (int64_t)(e.stalled_ns / 1000000000));
    daemon_metric_set(m->key_rings_failing, e.is_failing);
}

static void export_busiest(struct shell *s, struct store_room room, uint64_t now_ns) {
    if (room.busy < BUSIEST_FROM_PERMILLE) {
        tc_map_deinit(&s->busiest.marks);
        s->busiest.permille = 0;
    } else if (now_ns >= s->busiest.next_ns) {
        s->busiest.next_ns = now_ns + BUSIEST_INTERVAL_MS * SHELL_MS_NS;
        s->busiest.permille = store_busiest_share(s->store, &s->busiest.marks);
    }
    daemon_metric_set(s->metrics->busiest_partition_permille,
                      (int64_t)room.busy * s->busiest.permille / 1000);
}

/* The store uses plain counters. Add their increase since the last call to the metrics. */
void shell_metrics(struct shell *s, uint64_t now_ns) {
    const struct store_counters *now = store_counters(s->store);
    struct storage_metrics *m = s->metrics;
#define EXPORT(name, text)                                                                         \
    daemon_metric_add(m->name##_total, now->name - s->last.name);                                  \
    s->last.name = now->name;
    STORE_COUNTERS(EXPORT)
#undef EXPORT
    if (now_ns >= s->census_ns)
        count_replicas(s, now_ns);
    export_encryption(s);
    struct store_disk disk = store_disk(s->store);
    daemon_metric_set(m->disk_used_permille, (int64_t)disk.used_permille);
    daemon_metric_set(m->disk_fill, (int64_t)disk.fill);
    daemon_metric_set(m->disk_slow, disk.slow);
    daemon_metric_set(m->disk_write_outstanding_ms, (int64_t)(disk.outstanding_ns / 1000000));
    daemon_metric_set(m->disk_errors_day, (int64_t)disk.errors);
    daemon_metric_set(m->disk_draining, disk.drain != NULL);
    struct store_clock clock = store_clock(s->store);
    daemon_metric_set(m->clock_offset_seconds, clock.off_ns);
    daemon_metric_set(m->clock_wrong, clock.state >= CLOCKS_WRONG);
    struct store_room room = store_room(s->store);
    daemon_metric_set(m->busy_permille, room.busy);
    export_busiest(s, room, now_ns);
    daemon_metric_set(m->extra_refused_permille, 1000 - (int64_t)room.share);
    daemon_metric_set(m->promises_refused_permille, 1000 - (int64_t)room.kept);
    struct store_reads reads = store_reads(s->store);
    daemon_metric_set(m->reads_running, (int64_t)reads.running);
    daemon_metric_set(m->reads_queued, (int64_t)reads.queued);
    daemon_metric_set(m->parked_requests, (int64_t)reads.parked);
    struct store_memory memory = store_memory(s->store);
    daemon_metric_set(m->memory_budget_bytes, (int64_t)memory.budget_bytes);
    daemon_metric_set(m->memory_page_bytes, (int64_t)memory.page_bytes);
    daemon_metric_set(m->memory_dirty_bytes, (int64_t)memory.dirty_bytes);
    daemon_metric_set(m->memory_log_bytes, (int64_t)memory.log_bytes);
    daemon_metric_set(m->memory_vector_budget_bytes, (int64_t)memory.vector_budget_bytes);
    daemon_metric_set(m->memory_vector_bytes, (int64_t)memory.vector_bytes);
    daemon_metric_set(m->open_trees, memory.open_trees);
    daemon_metric_set(m->mailbox_count,
                      (int64_t)daemon_mailbox_count(daemon_worker_mailbox(s->worker)));
}
