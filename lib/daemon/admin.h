/* A daemon's admin endpoint: an HTTP server with its own thread and port, separate from the data
 * plane.
 *
 *   GET /livez       200 "ok" as long as the process responds
 *   GET /readyz      200 "ready", optionally followed by "; " and a warning, or 503 and the reason
 *   GET /metrics     metrics in Prometheus text format
 *   GET /status      daemon-specific JSON
 *   GET /log-level, PUT /log-level?level=debug
 *
 * Callbacks run on the admin thread. They may take locks, but must not wait for other machines.
 */
#ifndef TC_DAEMON_ADMIN_H
#define TC_DAEMON_ADMIN_H

#include "daemon/log.h"
#include "daemon/metrics.h"

#include <pthread.h>

struct daemon_admin;

struct daemon_admin_config {
    const char *listen; /* HOST:PORT; port 0 picks a free port */
    const char *node;   /* NULL if the process has no node name and zone */
    const char *zone;
    struct daemon_metrics *metrics;
    pthread_mutex_t *metrics_lock; /* held while metrics are exported; may be NULL */
    struct daemon_log *log;
    /* Return true if the daemon is ready for traffic. If not, append a one-line reason. A ready
     * daemon may append a warning. If the callback is NULL, the daemon is always ready. */
    bool (*ready)(void *user, struct tc_buf *ret_why);
    /* Append one JSON object. If this is NULL, /status returns "{}". */
    void (*status)(void *user, struct tc_buf *ret_json);
    void (*on_metrics_read)(void *user); /* may be NULL */
    void *user;
};

/* Start the server. Errors: TC_EINVAL (bad address), TC_EUNAVAILABLE (address in use). */
TC_MUST_USE tc_err daemon_admin_start(const struct daemon_admin_config *config,
                                      struct daemon_admin **ret_admin);
uint16_t daemon_admin_port(const struct daemon_admin *a);
/* Stop the server and join its thread. No callback runs afterwards. NULL is a no-op. */
void daemon_admin_stop(struct daemon_admin *a);

#endif
