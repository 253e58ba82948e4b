/* health: the RPC method from which `tercet status` learns a daemon's readiness and metrics
 * (proto/health.proto). Unlike the admin endpoint, it is reachable from other machines and
 * authenticated.
 *
 * Threads: RPC threads must not block, so they queue the calls and daemon_wait answers them.
 * A thread of this module samples the CPU times and exchanges events with other daemons.
 */
#ifndef TC_DAEMON_RPC_HEALTH_H
#define TC_DAEMON_RPC_HEALTH_H

#include "daemon/daemon.h"
#include "rpc/server.h"

#include <pthread.h>

enum {
    DAEMON_HEALTH_CALLS_MAX = 64, /* queued calls; further ones get TC_EBUSY */
};

struct daemon_health_call {
    struct rpc_call *call;
    bool wants_settings;
};

struct daemon_health {
    struct daemon *daemon;
    struct events *events; /* the daemon records its own here (daemon/events/events.h) */
    struct event_exchange *exchange;
    struct daemon_periodic *task;
    uint64_t round_count;

    pthread_mutex_t samples_lock;
    struct cpu_sample *older, *newer; /* NULL at first */

    pthread_mutex_t lock; /* guards the fields below */
    struct daemon_health_call calls[DAEMON_HEALTH_CALLS_MAX];
    size_t call_count;
    bool closed;
};

/* Record the daemon's start, and start the thread. Errors: those of daemon_periodic_start. */
TC_MUST_USE tc_err daemon_health_open(struct daemon_health *h, struct daemon *d, struct rpc *rpc);
/* Return the entry for the method table of the daemon's server. */
struct rpc_method daemon_health_method(struct daemon_health *h);
/* For a daemon that has no other server: serve the health method at --rpc-listen until `rpc` stops.
 * Does nothing if the port is 0. A failure is only logged, because the daemon can do its job
 * without this. */
void daemon_health_listen(struct daemon_health *h, struct rpc *rpc);
/* Like daemon_health_listen, with a table of methods that includes daemon_health_method. */
void daemon_health_listen_with(struct daemon_health *h, struct rpc *rpc,
                               const struct rpc_method *methods, size_t count);
/* Record the daemon's stop, pass on its last events, and reject waiting and future calls. Call it
 * at least once before the RPC layer stops. */
void daemon_health_close(struct daemon_health *h);
/* Call this after the RPC layer has stopped. */
void daemon_health_deinit(struct daemon_health *h);

#endif
