#include "router/shell_gauges.h"

#include "daemon/worker.h"

struct gauge {
    struct gauge_sources sources;
    bool http;
    size_t offset;
};

static int64_t read_gauge(void *user) {
    const struct gauge *g = user;
    struct route_stats route = {0};
    struct http_stats http = {0};
    if (*g->sources.route)
        route_stats(*g->sources.route, &route);
    if (*g->sources.http)
        http = http_server_stats(*g->sources.http);
    const char *base = g->http ? (const char *)&http : (const char *)&route;
    uint64_t value;
    memcpy(&value, base + g->offset, sizeof value);
    return (int64_t)value;
}

static int64_t read_uptime(void *started_ns) {
    return (int64_t)(daemon_now_ns() - *(const uint64_t *)started_ns);
}

void gauges_bind(const struct router_metrics *m, struct gauge_sources sources) {
    static struct gauge gauges[16];
    static uint64_t started_ns;
    started_ns = daemon_now_ns();
    daemon_metric_set_read(m->uptime_seconds, read_uptime, &started_ns);
    const struct {
        struct daemon_metric *metric;
        bool http;
        size_t offset;
    } rows[] = {
        {m->connections, true, offsetof(struct http_stats, open_count)},
        {m->requests_in_flight, true, offsetof(struct http_stats, in_flight_count)},
        {m->http_faults, true, offsetof(struct http_stats, fault_count)},
        {m->response_memory_bytes, true, offsetof(struct http_stats, response_bytes)},
        {m->response_memory_rejections_total, true, offsetof(struct http_stats, shed_count)},
        {m->slow_clients_closed_total, true, offsetof(struct http_stats, slow_reader_count)},
        {m->route_finds, false, offsetof(struct route_stats, finds)},
        {m->route_find_misses, false, offsetof(struct route_stats, find_misses)},
        {m->route_calls, false, offsetof(struct route_stats, calls)},
        {m->route_call_misses, false, offsetof(struct route_stats, call_misses)},
        {m->memds_lookups, false, offsetof(struct route_stats, lookups)},
        {m->memds_dropped, false, offsetof(struct route_stats, dropped)},
        {m->storage_retries, false, offsetof(struct route_stats, retries)},
        {m->storage_moved, false, offsetof(struct route_stats, moved)},
        {m->route_tables, false, offsetof(struct route_stats, tables)},
        {m->route_partitions, false, offsetof(struct route_stats, partitions)},
    };
    static_assert(sizeof rows / sizeof rows[0] <= 16, "one gauge a row");
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        gauges[i] = (struct gauge){sources, rows[i].http, rows[i].offset};
        daemon_metric_set_read(rows[i].metric, read_gauge, &gauges[i]);
    }
}
