/* Keeps connections to all daemons open. In a large cluster, the handshakes would otherwise take
 * half the time of the first view. Open connections are pinged too: one that a firewall or a power
 * failure has silently cut would make that view report a healthy daemon as down. */
#include "server_private.h"

#include "cluster/status/roster.h"
#include "daemon/worker.h"

#define PERIOD_NS (30000 * MS_NS)

static uint64_t connect_if_due(void *user, void **entries, size_t count, uint64_t now_ns) {
    struct server *s = user;
    (void)entries;
    (void)count;
    if (now_ns < s->connect_ns)
        return s->connect_ns;
    struct tc_arena arena = {0};
    roster_ping(s->roster, roster_list(s->roster, /* role= */ NULL, &arena));
    tc_arena_deinit(&arena);
    s->connect_ns = daemon_now_ns() + PERIOD_NS;
    return s->connect_ns;
}

void connector_start(struct server *s) {
    const struct daemon_worker_config config = {
        .name = "connector", .count_max = 1, .run = connect_if_due, .user = s};
    s->connect_ns = daemon_now_ns() + PERIOD_NS; /* the other daemons may be starting too */
    tc_err err = daemon_worker_start(&config, &s->connector);
    if (err != TC_OK)
        DAEMON_WARN(s->config.daemon->log,
                    "cannot start a thread, so the first page will load more slowly: err=%s",
                    tc_err_name(err));
}

void connector_stop(struct server *s) {
    daemon_worker_stop(s->connector);
}
