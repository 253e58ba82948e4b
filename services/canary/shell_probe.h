/* Probes one router or load balancer continuously, as a client would, on its own thread.
 *
 * A probe writes the next value of a counter with a PutItem whose condition is that the stored
 * value is lower, and then reads the counter with a consistent GetItem. The read must satisfy:
 *
 *   acked <= value read <= tried
 *
 * `acked` is the last value whose write was acknowledged, and `tried` is the last that was sent.
 * They differ after a request with an unknown outcome. A value outside this range means a lost
 * write or a stale read.
 *
 * Requests are never retried, because a single failure is visible to a client. The only exception
 * is a request rejected for clock skew, which is signed again with the router's time. The AWS SDKs
 * also retry in that case, so applications do not see the failure.
 *
 * A canary usually starts together with its cluster. Failures therefore count only from the first
 * acknowledged write, or after --startup-ms if there is none.
 */
#ifndef TC_SERVICES_CANARY_SHELL_PROBE_H
#define TC_SERVICES_CANARY_SHELL_PROBE_H

#include "base/arena.h"
#include "daemon/log.h"
#include "daemon/worker.h"
#include "http/apiclient/connection.h"
#include "metrics.h"
#include "options.h"
#include "pace.h"

#include <pthread.h>

enum {
    PROBE_TEXT_BYTES_MAX = 256,
};

struct probe_config {
    const struct canary_options *options;
    const struct canary_metrics *metrics;
    struct availability_reporter *availability; /* may be NULL */
    struct daemon_log *log;
    const char *router; /* HOST:PORT; for a load balancer, also a URL without a path */
    bool is_balancer;
    const char *node; /* this canary's name, which is part of the counter's key */
    const char *zone; /* part of the table's name */
};

enum probe_health {
    PROBE_STARTING,
    PROBE_SERVED, /* the latest write and read both succeeded */
    PROBE_FAILING,
};

/* What /status shows; copied under the lock. */
struct probe_state {
    uint64_t ok_count, failed_count, inconsistent_count;
    uint64_t window_ok_count, window_count, window_end_ns;
    uint64_t last_ok_ns;
    char last_error[PROBE_TEXT_BYTES_MAX];
};

struct probe {
    struct probe_config config;
    struct daemon_worker *worker;
    struct sigv4 *signer;
    char url[PROBE_TEXT_BYTES_MAX];
    struct client_connection connection;
    int64_t ahead_s; /* how far the router's clock is ahead; learned from a rejected signature */
    char table[64], key[PROBE_TEXT_BYTES_MAX];
    bool known; /* `acked` and `tried` are valid; set by the first read */
    uint64_t acked, tried;
    /* Until this time, a write by an earlier canary process may still commit from the log of a
     * group that had no leader. The period starts at this process's first write. */
    uint64_t settled_ns;
    uint64_t create_after_ns; /* until this time, a missing table is still being created */
    uint64_t startup_end_ns;  /* 0 once failures count */
    uint64_t reconnect_ns;    /* when the connection to a load balancer is replaced */
    _Atomic enum probe_health health;
    struct daemon_metric *requests_total, *request_seconds; /* of routers or of load balancers */
    char row[96];                                           /* in the availability statistics */
    struct pace pace;
    uint64_t weight; /* of the current probe in the availability figures */
    _Atomic uint64_t watched_until_ns;
    struct tc_buf body, answer;
    struct tc_arena arena;
    pthread_mutex_t lock; /* guards state */
    struct probe_state state;
};

/* Start probing. http_client_init must have been called. Errors: TC_ENOMEM. */
TC_MUST_USE tc_err probe_start(struct probe *p, const struct probe_config *config);
/* Stop probing. Waits up to timeout_ms for the request in flight. */
void probe_stop(struct probe *p);
/* Probe at the full rate for the next 5 minutes. Thread-safe. */
void probe_watch(struct probe *p);
struct probe_state probe_state(struct probe *p);

#endif
