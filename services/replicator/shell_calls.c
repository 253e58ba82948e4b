/* Serves the calls of both ports. The loop checks each call, and passes those that block to the
 * workers of their lane. */
#include "shell.h"

#include "base/alloc.h"
#include "base/minmax.h"
#include "env/posix/millis.h"
#include "proto/checksum.h"
#include "replicator/rules/rights.h"
#include "rpc/server.h"
#include "telemetry/tracing/wire.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdatomic.h>
#include <stdio.h>

enum {
    REQUEST_BYTES_MAX = 4 << 20,
    SMALL_REQUEST_BYTES = 4096, /* these are always accepted, so that rows cannot displace pings */
    DEADLINE_MS_MAX = 60000,
    NEW_PEER_MS = GLOBAL_POLL_MS + 1500,
    NEW_PEER_PAUSE_MS = 50,
};

struct served_call {
    struct shell_event event;
    struct shell *shell;
    struct rpc_call *call;
    const char *from; /* NULL within the cluster */
    struct tc_slice payload;
    uint64_t deadline_ms;
    uint64_t received_ns, started_ns; /* 0 unless a router has sampled the request */
    struct tc_arena arena;
    const Tercet__Pb__RegionRequest *request;
};

/* Frees the call. The lock is not needed. */
static void respond(void *call, tc_err err, const Tercet__Pb__RegionReply *reply) {
    struct served_call *c = call;
    struct tc_buf packed = {0};
    c->shell->request_bytes -= c->payload.len;
    if (reply)
        proto_checksum_append(&packed, &reply->base);
    if (reply && c->received_ns != 0)
        tracing_append_served(&packed, c->received_ns, c->started_ns, daemon_now_ns());
    rpc_call_reply(c->call, err, tc_buf_slice(&packed));
    tc_buf_deinit(&packed);
    tc_arena_deinit(&c->arena);
    free(c);
}

__attribute__((format(printf, 3, 4))) static void reject(struct served_call *c, tc_err err,
                                                         const char *format, ...) {
    Tercet__Pb__RegionReply reply = TERCET__PB__REGION_REPLY__INIT;
    char problem[768];
    va_list args;
    va_start(args, format);
    (void)vsnprintf(problem, sizeof problem, format, args);
    va_end(args);
    reply.problem = problem;
    respond(c, err, &reply);
}

static void reject_while_stopping(struct served_call *c) {
    reject(c, TC_EUNAVAILABLE, "tercet-replicator is shutting down");
}

/* ---- the workers */

/* A replica may be created right after `tercet region add`, before either side has polled. */
static tc_err await_new_peer(struct global_task *t, const char *region) {
    const struct shell *s = shell_of(t);
    const uint64_t until_ms = posix_mono_ms() + NEW_PEER_MS;
    TC_TRY(shell_reload_peers(t));
    while (shell_peer_record(s, region) && !shell_peer_is_reachable(s, region) &&
           posix_mono_ms() < until_ms)
        if (!t->env->pause(t->user, NEW_PEER_PAUSE_MS))
            return TC_EUNAVAILABLE;
    return TC_OK;
}

static tc_err serve_blocking(struct global_task *t, const struct served_call *c,
                             Tercet__Pb__RegionReply *reply) {
    const Tercet__Pb__RegionRequest *q = c->request;
    if (shell_of(t)->stopping || posix_mono_ms() >= c->deadline_ms)
        return shell_fail(t, TC_EUNAVAILABLE, "tercet-replicator is overloaded or shutting down");
    if (q->change && q->change->kind == TERCET__PB__REGION_CHANGE_KIND__REGION_CREATE)
        TC_TRY(await_new_peer(t, q->change->region));
    TC_TRY(global_serve(t, c->from, q, reply));
    if (q->forward && c->from && reply->fault == TERCET__PB__REGION_FAULT__REGION_OK)
        return shell_forward(t, c->from, q, c->deadline_ms, reply);
    return TC_OK;
}

void shell_serve_queued(void *thread, struct tc_list *link) {
    struct shell *s = ((struct shell_thread *)thread)->shell;
    struct served_call *c = TC_CONTAINER(link, struct served_call, event.link);
    Tercet__Pb__RegionReply reply = TERCET__PB__REGION_REPLY__INIT;
    pthread_mutex_lock(&s->lock);
    if (c->received_ns != 0)
        c->started_ns = daemon_now_ns();
    struct global_task t = shell_task(thread);
    const tc_err err = serve_blocking(&t, c, &reply);
    pthread_mutex_unlock(&s->lock);
    if (err == TC_OK)
        respond(c, err, &reply);
    else
        reject(c, err, "%s", t.problem[0] ? t.problem : tc_err_text(err));
    tc_arena_deinit(&t.arena);
}

/* ---- the loop */

static enum shell_lane lane_of(const struct served_call *c) {
    if (c->request->forward)
        return c->from ? LANE_PEER_FORWARD : LANE_FORWARD;
    if (c->request->change)
        return c->from ? LANE_PEER_CHANGE : LANE_CHANGE;
    if (c->request->hold || c->request->group)
        return c->from ? LANE_PEER_COMPARE : LANE_COMPARE;
    return LANE_PEER_SYNC;
}

static void dispatch(struct shell *s, struct served_call *c) {
    Tercet__Pb__RegionReply reply = TERCET__PB__REGION_REPLY__INIT;
    if (c->request->rows) {
        global_receive(s->service, c->from, c->request, respond, c);
    } else if (c->request->ping) {
        reply.wall_ms = shell_wall_ms(s);
        respond(c, TC_OK, &reply);
    } else if (c->request->status) {
        reply.status = shell_describe(s, &c->arena);
        respond(c, TC_OK, &reply);
    } else if (!daemon_pool_submit(&s->lanes[lane_of(c)], &c->event.link)) {
        reject_while_stopping(c);
    }
}

static void reject_cluster(struct served_call *c, const char *region, uint64_t actual,
                           uint64_t added, const char *added_in) {
    c->shell->rejected_clusters++;
    reject(c, TC_EAUTH,
           "region %s is cluster %016" PRIx64 ", but %s added cluster %016" PRIx64
           " under that name; check the addresses, or remove the region there and add it again",
           region, actual, added_in, added);
}

/* The region was removed after the RPC layer had accepted its call. */
static void reject_removed_region(struct served_call *c) {
    c->shell->rejected_clusters++;
    reject(c, TC_EAUTH, "region %s has not added region %s", c->shell->self.name, c->from);
}

/* A cluster that was set up again with the old certificates lacks the old one's tables. If it were
 * taken for that cluster, its responses would remove the region from them. */
static void dispatch_from_region(struct shell *s, struct served_call *c) {
    const Tercet__Pb__RegionRecord *peer = shell_peer_record(s, c->from);
    const Tercet__Pb__RegionRequest *q = c->request;
    if (peer == NULL)
        reject_removed_region(c);
    else if (q->from_cluster != peer->cluster_id)
        reject_cluster(c, c->from, q->from_cluster, peer->cluster_id, s->self.name);
    else if (q->to_cluster != s->self.cluster_id)
        reject_cluster(c, s->self.name, s->self.cluster_id, q->to_cluster, c->from);
    else
        dispatch(s, c);
}

static void check_call(struct shell *s, struct shell_event *event) {
    struct served_call *c = TC_CONTAINER(event, struct served_call, event);
    const Tercet__Pb__RegionRequest *q = c->request;
    if (s->stopping)
        reject_while_stopping(c);
    else if (c->from && !proto_checksum_verify((const ProtobufCMessage *)q))
        reject(c, TC_ECORRUPT, "the request does not match its checksum");
    else if (q == NULL || !rights_has_one_operation(q))
        reject(c, TC_EINVAL, "the request must have exactly one known operation");
    else if (c->from ? !rights_allow_region(q) : !rights_allow_role(rpc_call_role(c->call), q))
        reject(c, TC_EAUTH, "the caller's certificate does not allow this operation");
    else if (s->not_ready[0] && !q->status)
        reject(c, TC_EUNAVAILABLE, "tercet-replicator is not ready: %s", s->not_ready);
    else if (c->from)
        dispatch_from_region(s, c);
    else
        dispatch(s, c);
}

/* ---- the RPC threads */

void shell_accept_call(void *shell, struct rpc_call *call, struct tc_slice payload) {
    struct shell *s = shell;
    const uint32_t left_ms = rpc_call_deadline_ms(call);
    struct served_call *c = tc_malloc(sizeof *c);
    *c = (struct served_call){
        .event.run = check_call,
        .shell = s,
        .call = call,
        .from = rpc_call_region(call),
        .payload = payload,
        .deadline_ms = posix_mono_ms() + min_u64(left_ms ? left_ms : UINT32_MAX, DEADLINE_MS_MAX)};
    const uint64_t held_bytes = atomic_fetch_add(&s->request_bytes, payload.len) + payload.len;
    if (payload.len > REQUEST_BYTES_MAX) {
        reject(c, TC_ELIMIT, "the request is larger than %d bytes", REQUEST_BYTES_MAX);
    } else if (payload.len > SMALL_REQUEST_BYTES && held_bytes > s->options.memory_bytes / 4) {
        reject(c, TC_EBUSY,
               "tercet-replicator has no memory for more requests; raise --memory-bytes");
    } else {
        c->request =
            proto_arena_unpack(&c->arena, &tercet__pb__region_request__descriptor, payload);
        if (c->request && c->from == NULL && tracing_is_sampled(&c->request->base))
            c->received_ns = daemon_now_ns();
        if (!daemon_queue_push(&s->events, &c->event.link))
            reject_while_stopping(c);
    }
}
