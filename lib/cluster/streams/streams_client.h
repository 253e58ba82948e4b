/* Asynchronous calls to the tercet-streams daemons (proto/stream.proto).
 *
 * Every daemon can serve every call, and every call may be repeated. Calls with the same key go to
 * the same daemon, so that they share its cache. After a failure, the call moves to the next daemon
 * until it has tried them all or its deadline has passed. An unused client sends nothing.
 *
 * Threads: all functions are thread-safe. Callbacks run on an RPC thread or synchronously in the
 * caller, and must not block. */
#ifndef TC_CLUSTER_STREAMS_STREAMS_CLIENT_H
#define TC_CLUSTER_STREAMS_STREAMS_CLIENT_H

#include "daemon/log.h"
#include "daemon/options.h"
#include "proto/bytes.h"
#include "rpc/rpc.h"

enum {
    STREAMS_ATTEMPT_MS = 3000,
    STREAMS_NOTIFICATIONS_MAX = 64, /* calls without a callback in flight; more are dropped */
};

struct streams_client;
struct tracing;

struct streams_client_config {
    struct rpc *rpc;
    const struct daemon_addrs *daemons; /* must outlive the client */
    struct daemon_log *log;
};

struct streams_call {
    const char *method;              /* a static string */
    const ProtobufCMessage *request; /* copied */
    uint64_t key;
    uint32_t attempt_ms; /* limit for one daemon, if there is another one to try */
    uint64_t deadline_ns;
    /* Called once, unless it is NULL. `payload` is valid during the callback. It is the response,
     * or after an error the cause that a daemon reported, which may be empty. */
    void (*done)(void *user, tc_err err, struct tc_slice payload);
    void *user;
    struct tracing *trace; /* receives a span for each attempt; may be NULL */
};

/* Errors: those of daemon_worker_start. */
TC_MUST_USE tc_err streams_client_new(const struct streams_client_config *config,
                                      struct streams_client **ret_client);
void streams_client_call(struct streams_client *client, const struct streams_call *call);
/* Wait for the calls in flight. Later ones fail with TC_EUNAVAILABLE. NULL is a no-op. */
void streams_client_stop(struct streams_client *client);
/* Stop and free the client, before rpc_stop. NULL is a no-op. */
void streams_client_free(struct streams_client *client);

#endif
