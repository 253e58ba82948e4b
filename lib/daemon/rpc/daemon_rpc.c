#include "daemon/rpc/daemon_rpc.h"

#include "base/assert.h"
#include "daemon/rpc/certificate.h"
#include "rpc/poll.h"

/* Sum one counter over all instances. An export reads only a dozen, so they are not cached. */
static int64_t read_total(void *user) {
    const struct daemon_rpc_gauge *g = user;
    struct daemon_rpc *r = g->owner;
    uint64_t total = 0;
    pthread_mutex_lock(&r->lock);
    for (uint32_t i = 0; r->rpc && i < r->count; i++) {
        struct rpc_stats stats = {0};
        uint64_t value;
        rpc_stats(r->all[i], &stats);
        memcpy(&value, (const char *)&stats + g->offset, sizeof value);
        total += value;
    }
    pthread_mutex_unlock(&r->lock);
    return (int64_t)total;
}

static int64_t read_certificate_end(void *user) {
    const struct daemon_rpc *r = user;
    int64_t own_ns = daemon_certificate_expiry_ns(r->tls->tls_cert);
    int64_t ca_ns = daemon_certificate_expiry_ns(r->tls->tls_ca);
    return own_ns < ca_ns ? own_ns : ca_ns;
}

static void bind_metrics(struct daemon_rpc *r) {
    const struct {
        struct daemon_metric *metric;
        size_t offset;
    } rows[] = {
        {r->metrics.messages_sent_total, offsetof(struct rpc_stats, messages_sent)},
        {r->metrics.messages_received_total, offsetof(struct rpc_stats, messages_received)},
        {r->metrics.frames_sent_total, offsetof(struct rpc_stats, frames_sent)},
        {r->metrics.frames_received_total, offsetof(struct rpc_stats, frames_received)},
        {r->metrics.sent_bytes_total, offsetof(struct rpc_stats, bytes_sent)},
        {r->metrics.received_bytes_total, offsetof(struct rpc_stats, bytes_received)},
        {r->metrics.timeouts_total, offsetof(struct rpc_stats, timeouts)},
        {r->metrics.refused_busy_total, offsetof(struct rpc_stats, refused_busy)},
        {r->metrics.reconnects_total, offsetof(struct rpc_stats, reconnects)},
        {r->metrics.hello_refused_total, offsetof(struct rpc_stats, hello_refused)},
        {r->metrics.peers_up, offsetof(struct rpc_stats, peers_up)},
        {r->metrics.conns_open, offsetof(struct rpc_stats, conns_open)},
    };
    static_assert(sizeof rows / sizeof rows[0] == sizeof r->gauges / sizeof r->gauges[0],
                  "every total is exported");
    daemon_metric_set_read(r->metrics.certificate_end_seconds, read_certificate_end, r);
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        TC_ASSERT(rows[i].metric != NULL);
        r->gauges[i] = (struct daemon_rpc_gauge){r, rows[i].offset};
        daemon_metric_set_read(rows[i].metric, read_total, &r->gauges[i]);
    }
}

static void stop_all(struct daemon_rpc *r) {
    for (uint32_t i = 0; i < r->count; i++)
        rpc_stop(r->all[i]);
}

tc_err daemon_rpc_start(struct daemon_rpc *r, struct daemon *d) {
    struct rpc_config config = {
        .self = {d->common.cluster, d->spec.name, d->node, d->common.zone},
        .tls = {.cert_path = d->tls.tls_cert,
                .key_path = d->tls.tls_key,
                .ca_path = d->tls.tls_ca,
                .server_name = d->tls.tls_server_name},
        .log = daemon_log_rpc,
        .log_user = d->log,
        .thread_count = r->thread_count,
    };
    uint32_t count = r->count ? r->count : 1;
    TC_ASSERT(count <= DAEMON_RPC_COUNT_MAX);
    for (r->count = 0; r->count < count; r->count++) {
        tc_err err = rpc_start(&config, &r->all[r->count]);
        if (err != TC_OK) {
            stop_all(r);
            return err;
        }
    }
    r->rpc = r->all[0];
    pthread_mutex_init(&r->lock, NULL);
    r->tls = &d->tls;
    bind_metrics(r);
    tc_err err = daemon_health_open(&r->health, d, r->rpc);
    if (err != TC_OK)
        daemon_rpc_stop(r);
    return err;
}

/* Metrics can still be exported during the stop, which may last for the servers' grace period. */
void daemon_rpc_stop(struct daemon_rpc *r) {
    if (r->rpc == NULL)
        return;
    pthread_mutex_lock(&r->lock);
    r->rpc = NULL;
    pthread_mutex_unlock(&r->lock);
    daemon_health_close(&r->health);
    stop_all(r);
    daemon_health_deinit(&r->health);
}

static void poll_begin(void *user) {
    rpc_poll_begin(user);
}

static void poll_until(void *user, uint64_t due_ns) {
    rpc_poll(user, due_ns);
}

static void poll_end(void *user) {
    rpc_poll_end(user);
}

static void poll_wake(void *user) {
    rpc_poll_wake(user);
}

struct daemon_poller daemon_rpc_poller(struct rpc *rpc) {
    return (struct daemon_poller){
        .begin = poll_begin, .poll = poll_until, .end = poll_end, .wake = poll_wake, .user = rpc};
}
