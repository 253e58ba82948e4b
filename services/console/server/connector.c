/* Keeps connections to all daemons open. In a large cluster, the handshakes would otherwise take
 * half the time of the first view. Open connections are pinged too: one that a firewall or a power
 * failure has silently cut would make that view report a healthy daemon as down. */
#include "server_private.h"

#include "cluster/status/roster.h"
#include "daemon/periodic.h"

enum {
    PERIOD_MS = 30000,
};

static uint64_t ping_daemons(void *user) {
    struct server *s = user;
    struct tc_arena arena = {0};
    roster_ping(s->roster, roster_list(s->roster, /* role= */ NULL, &arena));
    tc_arena_deinit(&arena);
    return PERIOD_MS;
}

void connector_start(struct server *s) {
    /* It begins with a pause, because the other daemons may be starting too. */
    const struct daemon_periodic_config task = {
        .name = "connector", .run = ping_daemons, .user = s, .first_pause_ms = PERIOD_MS};
    tc_err err = daemon_periodic_start(&task, &s->connector);
    if (err != TC_OK)
        DAEMON_WARN(s->config.daemon->log,
                    "cannot start a thread, so the first page will load more slowly: err=%s",
                    tc_err_name(err));
}

void connector_stop(struct server *s) {
    daemon_periodic_stop(s->connector);
}
