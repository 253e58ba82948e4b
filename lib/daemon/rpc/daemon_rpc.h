/* Starts a daemon's struct rpc from its common and TLS options, and connects it to the daemon's log
 * and metrics.
 *
 *   static struct daemon_rpc r;
 *   spec.shared_metrics = daemon_rpc_metrics_table();   so that --list-metrics shows them
 *   spec.shared_metrics_values = &r.metrics;
 *   TC_TRY(daemon_rpc_start(&r, &daemon));              then use r.rpc
 *   daemon_rpc_stop(&r);                                before daemon_teardown
 *
 * Threads: call daemon_rpc_start and daemon_rpc_stop on the main thread. The admin thread may
 * export metrics concurrently.
 */
#ifndef TC_DAEMON_RPC_H
#define TC_DAEMON_RPC_H

#include "daemon/daemon.h"
#include "daemon/rpc/health.h"
#include "daemon/worker.h"
#include "rpc/rpc.h"

#include <pthread.h>

#define DAEMON_RPC_METRICS(X)                                                                      \
    X(COUNTER, messages_sent_total, "", "", "stream messages sent")                                \
    X(COUNTER, messages_received_total, "", "", "stream messages received")                        \
    X(COUNTER, frames_sent_total, "", "",                                                          \
      "frames sent; the ratio of frames to messages shows how well sends are batched")             \
    X(COUNTER, frames_received_total, "", "", "frames received")                                   \
    X(COUNTER, sent_bytes_total, "bytes", "", "stream bytes sent, excluding TLS overhead")         \
    X(COUNTER, received_bytes_total, "bytes", "", "stream bytes received, excluding TLS overhead") \
    X(COUNTER, timeouts_total, "", "", "requests to other nodes that timed out")                   \
    X(COUNTER, refused_busy_total, "", "",                                                         \
      "frames rejected because a peer's send window was full")                                     \
    X(COUNTER, reconnects_total, "", "", "streams reopened after they were lost")                  \
    X(COUNTER, hello_refused_total, "", "",                                                        \
      "handshakes rejected because of a wrong cluster name, node name, protocol version or "       \
      "certificate role")                                                                          \
    X(GAUGE, peers_up, "", "", "connected streams to other nodes")                                 \
    X(GAUGE, conns_open, "", "", "open streams from other nodes")                                  \
    X(GAUGE, certificate_end_seconds, "seconds", "",                                               \
      "Unix time at which this node's TLS certificate or its CA certificate expires, whichever "   \
      "is earlier; 0 without TLS")

DAEMON_METRICS(daemon_rpc_metrics, "rpc", DAEMON_RPC_METRICS)

struct daemon_rpc_gauge {
    struct daemon_rpc *owner;
    size_t offset; /* offset in struct rpc_stats */
};

enum {
    DAEMON_RPC_COUNT_MAX = 16,
};

struct daemon_rpc {
    struct rpc *rpc;       /* all[0], or NULL when stopped */
    uint32_t thread_count; /* see rpc_config; set it before the start */
    uint32_t count;        /* instances to start, which share only their metrics; 0 means 1 */
    struct rpc *all[DAEMON_RPC_COUNT_MAX];
    pthread_mutex_t lock;
    const struct daemon_tls_options *tls;
    struct daemon_health health; /* the daemon's server must register its method */
    struct daemon_rpc_metrics metrics;
    struct daemon_rpc_gauge gauges[sizeof(struct rpc_stats) / sizeof(uint64_t)];
};

/* Errors: those of rpc_start, which logs the reason. */
TC_MUST_USE tc_err daemon_rpc_start(struct daemon_rpc *r, struct daemon *d);
/* Stop every RPC instance in r->all. The metrics are zero from then on. A no-op on a zeroed
 * struct. */
void daemon_rpc_stop(struct daemon_rpc *r);
/* Return a poller that makes the RPC callbacks run on a worker's thread (rpc/poll.h). Use it for
 * the single worker whose mailbox those callbacks post to, and stop that worker before stopping
 * `rpc`. */
struct daemon_poller daemon_rpc_poller(struct rpc *rpc);

#endif
