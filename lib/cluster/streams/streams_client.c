#include "cluster/streams/streams_client.h"

#include "base/alloc.h"
#include "base/minmax.h"
#include "cluster/streams/streams_targets.h"
#include "daemon/worker.h"
#include "proto/methods.h"
#include "rpc/unary.h"
#include "telemetry/tracing/tracing.h"

#include <pthread.h>

#define MS_NS            UINT64_C(1000000)
#define WARN_INTERVAL_NS (10000 * MS_NS)

struct streams_client {
    struct streams_client_config config;
    struct streams_targets *targets;
    pthread_mutex_t lock; /* protects the fields below */
    pthread_cond_t idle;
    size_t call_count;         /* in flight */
    size_t notification_count; /* those without a callback */
    uint64_t warn_after_ns;
    bool stopping;
};

struct pending {
    struct streams_client *client;
    struct streams_call call;
    struct tc_buf request;
    size_t message_bytes; /* of `request`; the trace context follows */
    struct tracing_step step;
    struct streams_attempts attempts;
    tc_err err; /* of the last daemon that responded, or else of the last attempt */
    struct tc_buf cause;
};

tc_err streams_client_new(const struct streams_client_config *config,
                          struct streams_client **ret_client) {
    struct streams_targets *targets = NULL;
    TC_TRY(streams_targets_new(config->daemons, config->log, &targets));
    struct streams_client *client = tc_calloc(1, sizeof *client);
    client->config = *config;
    client->targets = targets;
    pthread_mutex_init(&client->lock, NULL);
    pthread_cond_init(&client->idle, NULL);
    *ret_client = client;
    return TC_OK;
}

void streams_client_stop(struct streams_client *client) {
    if (client == NULL)
        return;
    pthread_mutex_lock(&client->lock);
    client->stopping = true;
    while (client->call_count > 0)
        pthread_cond_wait(&client->idle, &client->lock);
    pthread_mutex_unlock(&client->lock);
}

void streams_client_free(struct streams_client *client) {
    if (client == NULL)
        return;
    streams_client_stop(client);
    streams_targets_free(client->targets);
    pthread_cond_destroy(&client->idle);
    pthread_mutex_destroy(&client->lock);
    free(client);
}

static bool admit_call(struct streams_client *client, bool is_notification) {
    pthread_mutex_lock(&client->lock);
    bool admitted = !client->stopping &&
                    (!is_notification || client->notification_count < STREAMS_NOTIFICATIONS_MAX);
    client->call_count += admitted;
    client->notification_count += admitted && is_notification;
    pthread_mutex_unlock(&client->lock);
    return admitted;
}

static void finish_call(struct pending *p, tc_err err, struct tc_slice payload) {
    struct streams_client *client = p->client;
    bool is_notification = p->call.done == NULL;
    if (!is_notification)
        p->call.done(p->call.user, err, payload);
    tc_buf_deinit(&p->request);
    tc_buf_deinit(&p->cause);
    free(p);
    pthread_mutex_lock(&client->lock);
    client->notification_count -= is_notification;
    if (--client->call_count == 0)
        pthread_cond_broadcast(&client->idle);
    pthread_mutex_unlock(&client->lock);
}

static void note_failure(struct pending *p, const struct rpc_reply *reply) {
    struct streams_client *client = p->client;
    if (reply->from_peer || !p->attempts.reached_daemon) {
        p->err = reply->err;
        tc_buf_clear(&p->cause);
        tc_buf_append_slice(&p->cause, reply->payload);
    }
    uint64_t now_ns = daemon_now_ns();
    pthread_mutex_lock(&client->lock);
    bool warns = now_ns >= client->warn_after_ns;
    if (warns)
        client->warn_after_ns = now_ns + WARN_INTERVAL_NS;
    pthread_mutex_unlock(&client->lock);
    if (warns)
        DAEMON_WARN(client->config.log,
                    "a call to tercet-streams failed: address=%s method=%s err=%s help=\"check "
                    "that the daemon is running, and read its log\"",
                    p->attempts.address, p->call.method, tc_err_name(reply->err));
}

static void begin_step(struct pending *p, uint64_t now_ns) {
    if (p->call.trace == NULL)
        return;
    p->step = (struct tracing_step){.name = p->call.method + strlen(RPC_METHOD_PREFIX),
                                    .service = "streams",
                                    .id = tracing_new_id(p->call.trace),
                                    .start_ns = now_ns};
    p->request.len = p->message_bytes;
    tracing_propagate(p->call.trace, p->step.id, &p->request);
}

static void end_step(struct pending *p, const struct rpc_reply *reply) {
    if (p->call.trace == NULL)
        return;
    p->step.end_ns = daemon_now_ns();
    p->step.err = reply->err;
    if (reply->err == TC_OK && p->call.trace->context.is_sampled)
        p->step.server = tracing_find_packed_timing(reply->payload);
    tracing_add(p->call.trace, &p->step, p->attempts.address);
}

static void try_next_daemon(struct pending *p);

static void on_reply(void *user, const struct rpc_reply *reply) {
    struct pending *p = user;
    end_step(p, reply);
    streams_targets_report(p->client->targets, &p->attempts, reply->from_peer);
    if (reply->err == TC_OK) {
        finish_call(p, TC_OK, reply->payload);
        return;
    }
    note_failure(p, reply);
    try_next_daemon(p);
}

static void try_next_daemon(struct pending *p) {
    uint64_t now_ns = daemon_now_ns();
    uint64_t left_ms = p->call.deadline_ns > now_ns ? (p->call.deadline_ns - now_ns) / MS_NS : 0;
    while (left_ms > 0 && streams_targets_next(p->client->targets, p->call.key, &p->attempts)) {
        uint64_t ms = p->attempts.has_alternative ? min_u64(left_ms, p->call.attempt_ms) : left_ms;
        begin_step(p, now_ns);
        tc_err err = rpc_unary(p->client->config.rpc, p->attempts.address, p->call.method,
                               tc_buf_slice(&p->request), (uint32_t)ms, on_reply, p);
        if (err == TC_OK)
            return;
        note_failure(p, &(struct rpc_reply){.err = err});
    }
    finish_call(p, p->err, tc_buf_slice(&p->cause));
}

void streams_client_call(struct streams_client *client, const struct streams_call *call) {
    if (!admit_call(client, /* is_notification= */ call->done == NULL)) {
        if (call->done)
            call->done(call->user, TC_EUNAVAILABLE, TC_SLICE_EMPTY);
        return;
    }
    struct pending *p = tc_malloc(sizeof *p);
    *p = (struct pending){.client = client, .call = *call, .err = TC_ETIMEOUT};
    proto_append(&p->request, call->request);
    p->message_bytes = p->request.len;
    p->call.request = NULL;
    try_next_daemon(p);
}
