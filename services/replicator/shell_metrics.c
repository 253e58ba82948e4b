/* Readiness, the status and the metrics that are computed when they are read. */
#include "shell.h"

#include "base/minmax.h"
#include "core/json/json.h"
#include "daemon/rpc/certificate.h"

#include <inttypes.h>

Tercet__Pb__ReplicatorStatus *shell_describe(struct shell *s, struct tc_arena *arena) {
    Tercet__Pb__ReplicatorStatus *status =
        proto_arena_new(arena, &tercet__pb__replicator_status__descriptor);
    global_status(s->service, arena, status);
    shell_describe_peers(s, arena, status);
    return status;
}

bool shell_ready(void *shell, struct tc_buf *ret_why) {
    struct shell *s = shell;
    pthread_mutex_lock(&s->lock);
    const bool ready = s->not_ready[0] == '\0';
    tc_buf_append_str(ret_why, s->not_ready);
    pthread_mutex_unlock(&s->lock);
    return ready;
}

void shell_status(void *shell, struct tc_buf *ret_json) {
    struct shell *s = shell;
    struct tc_arena arena = {0};
    pthread_mutex_lock(&s->lock);
    const Tercet__Pb__ReplicatorStatus *status = shell_describe(s, &arena);
    pthread_mutex_unlock(&s->lock);
    json_begin(ret_json);
    json_add_text(ret_json, "region", status->region);
    json_add_u64(ret_json, "tables", status->n_tables);
    json_add_object(ret_json, "peers");
    for (size_t i = 0; i < status->n_regions; i++) {
        const Tercet__Pb__RegionHealth *h = status->regions[i];
        json_add_name(ret_json, tc_slice_str(h->region));
        json_begin(ret_json);
        json_add_u64(ret_json, "round_trip_ms", h->round_trip_ms);
        json_add_i64(ret_json, "clock_ahead_ms", h->clock_ahead_ms);
        json_add_text(ret_json, "problem", h->problem);
        json_close(ret_json, "}");
    }
    json_close(ret_json, "}}");
    tc_arena_deinit(&arena);
}

static int64_t to_ns(uint64_t ms) {
    return (int64_t)min_u64(ms, INT64_MAX / 1000000) * 1000000;
}

static void update_peer(const struct replicator_metrics *m,
                        const Tercet__Pb__ReplicatorStatus *status,
                        const Tercet__Pb__RegionHealth *peer) {
    uint64_t backlog = 0, age_ms = 0;
    for (size_t i = 0; i < status->n_tables; i++)
        for (size_t k = 0; k < status->tables[i]->n_links; k++) {
            const Tercet__Pb__LinkHealth *link = status->tables[i]->links[k];
            if (strcmp(link->region, peer->region) == 0) {
                backlog += link->backlog;
                age_ms = max_u64(age_ms, link->backlog_age_ms);
            }
        }
    daemon_metric_set_in(m->backlog_writes, peer->region, "", (int64_t)backlog);
    daemon_metric_set_in(m->backlog_age_seconds, peer->region, "", to_ns(age_ms));
    daemon_metric_set_in(m->peer_reachable, peer->region, "", peer->problem[0] == '\0');
    if (peer->problem[0])
        return;
    daemon_metric_set_in(m->peer_round_trip_seconds, peer->region, "", to_ns(peer->round_trip_ms));
    daemon_metric_set_in(m->peer_clock_offset_seconds, peer->region, "",
                         to_ns((uint64_t)imaxabs(peer->clock_ahead_ms)));
}

static void update_gauges(const struct replicator_metrics *m,
                          const Tercet__Pb__ReplicatorStatus *status) {
    uint64_t floor_age_ms = 0;
    int64_t stalled = 0;
    for (size_t i = 0; i < status->n_tables; i++) {
        floor_age_ms = max_u64(floor_age_ms, status->tables[i]->floor_age_ms);
        stalled += status->tables[i]->problem[0] != '\0';
    }
    daemon_metric_set(m->tables, (int64_t)status->n_tables);
    daemon_metric_set(m->stalled_tables, stalled);
    daemon_metric_set(m->floor_age_seconds, to_ns(floor_age_ms));
    for (size_t i = 0; i < status->n_regions; i++)
        update_peer(m, status, status->regions[i]);
    daemon_metric_sweep(m->backlog_writes);
    daemon_metric_sweep(m->backlog_age_seconds);
    daemon_metric_sweep(m->peer_reachable);
    daemon_metric_sweep(m->peer_round_trip_seconds);
    daemon_metric_sweep(m->peer_clock_offset_seconds);
}

void shell_update_metrics(void *shell) {
    struct shell *s = shell;
    const int64_t own_ns = daemon_certificate_expiry_ns(s->options.region_cert);
    const int64_t ca_ns = daemon_certificate_expiry_ns(s->options.region_ca);
    struct tc_arena arena = {0};
    struct rpc_stats stats = {0};
    daemon_metric_set(s->metrics.certificate_end_seconds, own_ns < ca_ns ? own_ns : ca_ns);
    pthread_mutex_lock(&s->lock);
    if (!s->stopping) {
        rpc_stats(s->region_rpc, &stats);
        daemon_metric_set(s->metrics.rejected_total,
                          (int64_t)(stats.hello_refused + s->rejected_clusters));
        update_gauges(&s->metrics, shell_describe(s, &arena));
    }
    pthread_mutex_unlock(&s->lock);
    tc_arena_deinit(&arena);
}
