#include "rpc/unary.h"
#include "base/alloc.h"
#include "rpc/client/name_check_private.h"
#include "rpc/region.h"

#include <grpc/byte_buffer.h>
#include <grpc/slice.h>
#include <grpc/support/time.h>
#include <stdio.h>
#include <stdlib.h>

enum {
    WATCH_MS = 100, /* connectivity is checked at least this often, to notice a stop */
    IDLE_MS = 60000,
};

/* The connection to a target. Calls hold references, so a broken one can be replaced while they
 * finish. */
struct rpc_channel {
    int refs; /* atomic */
    struct rpc *rpc;
    grpc_channel *channel;
    bool connected;       /* atomic; it has been connected at least once */
    uint32_t tls_version; /* version of the TLS files that it uses, or an older one */
    uint64_t created_ns;
    char target[RPC_NAME_BYTES_MAX];    /* "" for another region, whose name is not checked */
    uint32_t name_failed_at;            /* the result of the previous channel's name check */
    struct rpc__name_check *name_check; /* atomic; NULL until a call has ended */
};

struct rpc__unary_target {
    struct tc_list link; /* rpc->unary_targets */
    uint64_t used_ns;
    char name[RPC_NAME_BYTES_MAX];
    struct rpc_channel *shared;
};

/* One call. It waits for the connection (the `watched` tag) and then runs one batch (`done`). */
struct unary {
    struct tc_list link; /* rpc->unary_calls */
    struct rpc *rpc;
    struct rpc_channel *shared;
    char method[RPC_NAME_BYTES_MAX];
    struct rpc__tag watched, done;
    gpr_timespec deadline;
    grpc_call *call;
    grpc_byte_buffer *request, *response;
    grpc_metadata cluster; /* the cluster name that is sent */
    grpc_metadata_array initial, trailing;
    grpc_status_code status;
    grpc_slice details;
    rpc_reply_fn fn;
    void *user;
};

static void shared_unref(struct rpc_channel *s) {
    if (__atomic_fetch_sub(&s->refs, 1, __ATOMIC_ACQ_REL) > 1)
        return;
    rpc__name_check_end(s->name_check);
    grpc_channel_destroy(s->channel);
    free(s);
}

static struct rpc_channel *shared_new(struct rpc *rpc, grpc_channel *channel) {
    struct rpc_channel *s = tc_calloc(1, sizeof *s);
    s->refs = 1;
    s->rpc = rpc;
    s->channel = channel;
    s->tls_version = rpc__tls_version(rpc);
    s->created_ns = rpc__now_ns();
    return s;
}

static struct rpc_channel *shared_to(struct rpc *rpc, const char *target, uint32_t name_failed_at) {
    struct rpc_channel *s = shared_new(rpc, rpc__channel_new(rpc, target));
    snprintf(s->target, sizeof s->target, "%s", target);
    s->name_failed_at = name_failed_at;
    return s;
}

/* Only a call shows which address the channel has reached. */
static void check_name_once(struct rpc_channel *s, grpc_call *call) {
    struct rpc__name_check *none = NULL;
    if (s->target[0] == '\0' || __atomic_load_n(&s->name_check, __ATOMIC_RELAXED) != NULL)
        return;
    struct rpc__name_check *check = rpc__name_check_start(s->target, call, s->name_failed_at);
    if (!__atomic_compare_exchange_n(&s->name_check, &none, check, /* weak= */ false,
                                     __ATOMIC_RELEASE, __ATOMIC_RELAXED))
        rpc__name_check_end(check);
}

static struct rpc__unary_target *oldest_target(const struct rpc *rpc) {
    TC_ASSERT(!tc_list_empty(&rpc->unary_targets));
    return TC_CONTAINER(rpc->unary_targets.next, struct rpc__unary_target, link);
}

/* The target's calls keep their connection. */
static void evict_oldest_target(struct rpc *rpc) {
    struct rpc__unary_target *t = oldest_target(rpc);
    tc_list_remove(&t->link);
    (void)tc_map_del(&rpc->unary_targets_by_name, tc_slice_str(t->name));
    shared_unref(t->shared);
    free(t);
}

/* Targets are evicted because node addresses change over time. A process that polls every store
 * must still keep all of its connections. */
static bool has_too_many_targets(const struct rpc *rpc, uint64_t now_ns) {
    size_t count = rpc->unary_targets_by_name.count;
    return count >= RPC_UNARY_TARGETS_MAX ||
           (count >= RPC_UNARY_TARGETS_KEPT &&
            now_ns >= oldest_target(rpc)->used_ns + IDLE_MS * UINT64_C(1000000));
}

/* Find or add the target and move it to the end of the list. The caller holds rpc->lock. */
static struct rpc__unary_target *find_target(struct rpc *rpc, const char *name) {
    struct rpc__unary_target *t = tc_map_get(&rpc->unary_targets_by_name, tc_slice_str(name));
    uint64_t now_ns = rpc__now_ns();
    if (t) {
        tc_list_remove(&t->link);
    } else {
        while (has_too_many_targets(rpc, now_ns))
            evict_oldest_target(rpc);
        t = tc_calloc(1, sizeof *t);
        snprintf(t->name, sizeof t->name, "%s", name);
        t->shared = shared_to(rpc, name, /* name_failed_at= */ 0);
        (void)tc_map_put(&rpc->unary_targets_by_name, tc_slice_str(t->name), t);
    }
    t->used_ns = now_ns;
    tc_list_push_back(&rpc->unary_targets, &t->link);
    return t;
}

static bool is_older(const struct rpc_channel *s, uint32_t ms) {
    return rpc__now_ns() - s->created_ns >= (uint64_t)ms * 1000000U;
}

/* Replace a channel that has failed or lost its connection, so that this call sees the current
 * state. A failed channel keeps failing until its own backoff ends, and a disconnected one
 * reconnects to its cached address, which may now belong to another node. The caller holds
 * rpc->lock. */
static struct rpc_channel *find_channel(struct rpc *rpc, const char *target, bool *ret_has_moved) {
    struct rpc__unary_target *t = find_target(rpc, target);
    grpc_connectivity_state state = grpc_channel_check_connectivity_state(t->shared->channel, 0);
    bool failed = state == GRPC_CHANNEL_TRANSIENT_FAILURE || state == GRPC_CHANNEL_SHUTDOWN;
    bool lost =
        state != GRPC_CHANNEL_READY && __atomic_load_n(&t->shared->connected, __ATOMIC_RELAXED);
    bool lost_unused = state == GRPC_CHANNEL_IDLE && is_older(t->shared, rpc->connect_wait_ms);
    bool stuck = state == GRPC_CHANNEL_CONNECTING && is_older(t->shared, RPC__HANDSHAKE_TIMEOUT_MS);
    const uint32_t name_failed_at =
        rpc__name_check_failed_at(__atomic_load_n(&t->shared->name_check, __ATOMIC_ACQUIRE));
    *ret_has_moved = name_failed_at > 0;
    if (failed || lost || lost_unused || stuck || *ret_has_moved ||
        t->shared->tls_version != rpc__tls_version(rpc)) {
        shared_unref(t->shared);
        t->shared = shared_to(rpc, target, name_failed_at);
    }
    return t->shared;
}

static void finish_call(struct unary *u, const struct rpc_reply *reply) {
    struct rpc *rpc = u->rpc;
    u->fn(u->user, reply);
    pthread_mutex_lock(&rpc->lock); /* unlink it first, so that a stop cannot find it */
    tc_list_remove(&u->link);
    pthread_mutex_unlock(&rpc->lock);
    if (u->call)
        grpc_call_unref(u->call);
    grpc_byte_buffer_destroy(u->request);
    grpc_metadata_array_destroy(&u->initial);
    grpc_metadata_array_destroy(&u->trailing);
    grpc_slice_unref(u->details);
    grpc_slice_unref(u->cluster.value);
    shared_unref(u->shared);
    free(u);
    pthread_mutex_lock(&rpc->lock);
    rpc->unary_call_count--;
    pthread_cond_broadcast(&rpc->changed);
    pthread_mutex_unlock(&rpc->lock);
}

static void fail_call(struct unary *u, tc_err err) {
    struct rpc_reply reply = {.err = err};
    finish_call(u, &reply);
}

/* Return the error that the server sent. A server that sends none is not a Tercet server. */
static tc_err trailing_err(const grpc_metadata_array *trailing) {
    for (size_t i = 0; i < trailing->count; i++) {
        if (grpc_slice_str_cmp(trailing->metadata[i].key, RPC__ERR_KEY) != 0)
            continue;
        char text[16];
        rpc__slice_text(trailing->metadata[i].value, text, sizeof text);
        return tc_err_from_wire((int)strtol(text, NULL, 10));
    }
    return TC_EINTERNAL;
}

static tc_err status_err(grpc_status_code status) {
    if (status == GRPC_STATUS_UNIMPLEMENTED)
        return TC_EUNSUPPORTED;
    if (status == GRPC_STATUS_DEADLINE_EXCEEDED)
        return TC_ETIMEOUT;
    return TC_ECLOSED;
}

static void on_done(struct rpc__tag *tag, bool ok) {
    struct unary *u = TC_CONTAINER(tag, struct unary, done);
    (void)ok;
    check_name_once(u->shared, u->call);
    if (u->status != GRPC_STATUS_OK || u->response == NULL) {
        tc_err err = status_err(u->status);
        if (u->response)
            grpc_byte_buffer_destroy(u->response);
        fail_call(u, err);
        return;
    }
    grpc_slice bytes;
    tc_err err = rpc__flatten(u->response, &bytes);
    grpc_byte_buffer_destroy(u->response);
    if (err != TC_OK) {
        fail_call(u, TC_EUNKNOWN);
        return;
    }
    struct rpc_reply reply = {.err = trailing_err(&u->trailing),
                              .from_peer = true,
                              .payload =
                                  tc_slice(GRPC_SLICE_START_PTR(bytes), GRPC_SLICE_LENGTH(bytes))};
    finish_call(u, &reply);
    grpc_slice_unref(bytes);
}

static void start_call(struct unary *u) {
    __atomic_store_n(&u->shared->connected, true, __ATOMIC_RELAXED);
    /* The call takes its own reference. */
    grpc_slice method = grpc_slice_from_copied_string(u->method);
    grpc_call *call = grpc_channel_create_call(u->shared->channel, NULL, GRPC_PROPAGATE_DEFAULTS,
                                               u->rpc->cq, method, NULL, u->deadline, NULL);
    grpc_slice_unref(method);
    pthread_mutex_lock(&u->rpc->lock);
    u->call = call; /* from now on a stop may cancel it */
    bool stopping = u->rpc->stopping;
    pthread_mutex_unlock(&u->rpc->lock);
    if (stopping)
        grpc_call_cancel(call, NULL);
    grpc_op ops[6] = {
        {.op = GRPC_OP_SEND_INITIAL_METADATA},  {.op = GRPC_OP_SEND_MESSAGE},
        {.op = GRPC_OP_SEND_CLOSE_FROM_CLIENT}, {.op = GRPC_OP_RECV_INITIAL_METADATA},
        {.op = GRPC_OP_RECV_MESSAGE},           {.op = GRPC_OP_RECV_STATUS_ON_CLIENT}};
    ops[0].data.send_initial_metadata.metadata = &u->cluster;
    ops[0].data.send_initial_metadata.count = u->rpc->any_cluster ? 0 : 1;
    ops[1].data.send_message.send_message = u->request;
    ops[3].data.recv_initial_metadata.recv_initial_metadata = &u->initial;
    ops[4].data.recv_message.recv_message = &u->response;
    ops[5].data.recv_status_on_client.trailing_metadata = &u->trailing;
    ops[5].data.recv_status_on_client.status = &u->status;
    ops[5].data.recv_status_on_client.status_details = &u->details;
    grpc_call_error e = grpc_call_start_batch(call, ops, 6, rpc__tag_give(&u->done), NULL);
    TC_ASSERT(e == GRPC_CALL_OK);
}

/* The queue thread owns u as soon as gRPC has the tag. */
static void watch_connectivity(struct unary *u, grpc_connectivity_state state, gpr_timespec until) {
    grpc_channel *channel = u->shared->channel;
    grpc_completion_queue *cq = u->rpc->cq;
    void *tag = rpc__tag_give(&u->watched);
    grpc_channel_watch_connectivity_state(channel, state, until, cq, tag);
}

/* Send only over a ready connection. A server that accepts connections but never responds must not
 * make every call wait for its deadline, so calls stop waiting for a slow handshake while it
 * continues. */
static void start_call_when_ready(struct unary *u) {
    grpc_channel *channel = u->shared->channel;
    grpc_connectivity_state state = grpc_channel_check_connectivity_state(channel, 1);
    gpr_timespec now = gpr_now(GPR_CLOCK_MONOTONIC);
    pthread_mutex_lock(&u->rpc->lock);
    bool stopping = u->rpc->stopping;
    pthread_mutex_unlock(&u->rpc->lock);
    if (state == GRPC_CHANNEL_READY) {
        start_call(u);
        return;
    }
    bool failed = state == GRPC_CHANNEL_TRANSIENT_FAILURE || state == GRPC_CHANNEL_SHUTDOWN;
    bool slow = is_older(u->shared, u->rpc->connect_wait_ms);
    if (stopping || failed || slow || gpr_time_cmp(now, u->deadline) >= 0) {
        fail_call(u, TC_EUNAVAILABLE);
        return;
    }
    gpr_timespec check_at = gpr_time_add(now, gpr_time_from_millis(WATCH_MS, GPR_TIMESPAN));
    if (gpr_time_cmp(check_at, u->deadline) > 0)
        check_at = u->deadline;
    watch_connectivity(u, state, check_at);
}

static void on_watched(struct rpc__tag *tag, bool ok) {
    (void)ok; /* false if the watch timed out */
    start_call_when_ready(TC_CONTAINER(tag, struct unary, watched));
}

static void set_request(struct unary *u, struct tc_slice payload) {
    grpc_slice bytes = grpc_slice_from_copied_buffer((const char *)payload.data, payload.len);
    u->request = grpc_raw_byte_buffer_create(&bytes, 1);
    grpc_slice_unref(bytes);
}

static tc_err register_call(struct unary *u, struct rpc_channel *channel, const char *target) {
    struct rpc *rpc = u->rpc;
    bool has_moved = false;
    pthread_mutex_lock(&rpc->lock);
    const size_t calls_max = channel ? (size_t)RPC_REGION_CALLS_MAX : RPC_UNARY_CALLS_MAX;
    bool room = rpc->unary_call_count < calls_max;
    tc_err err = rpc->stopping ? TC_ECLOSED : room ? TC_OK : TC_EBUSY;
    if (err == TC_OK) {
        u->shared = channel ? channel : find_channel(rpc, target, &has_moved);
        __atomic_fetch_add(&u->shared->refs, 1, __ATOMIC_RELAXED);
        rpc->unary_call_count++;
        tc_list_push_back(&rpc->unary_calls, &u->link);
    }
    pthread_mutex_unlock(&rpc->lock);
    if (has_moved)
        rpc__log(rpc, TC_EUNAVAILABLE, "reconnecting: target=%s why=\"%s\"", target,
                 RPC__NAME_CHECK_FAILED_TEXT);
    return err;
}

/* Even the first connectivity check completes on a queue thread, so that done never runs inside
 * this function. Without a channel, the cached one for `target` is used. */
static tc_err begin_call(struct rpc *rpc, struct rpc_channel *channel, const char *target,
                         const char *method, struct tc_slice payload, uint32_t deadline_ms,
                         rpc_reply_fn done, void *user) {
    if (deadline_ms == 0 || method == NULL || method[0] != '/' ||
        strlen(method) >= RPC_NAME_BYTES_MAX)
        return TC_EINVAL;
    if (payload.len > RPC_PAYLOAD_BYTES_MAX)
        return TC_ELIMIT;
    struct unary *u = tc_calloc(1, sizeof *u);
    u->rpc = rpc;
    u->fn = done;
    u->user = user;
    u->watched.fn = on_watched;
    u->done.fn = on_done;
    tc_err err = register_call(u, channel, target);
    if (err != TC_OK) {
        free(u);
        return err;
    }
    snprintf(u->method, sizeof u->method, "%s", method);
    u->deadline =
        gpr_time_add(gpr_now(GPR_CLOCK_MONOTONIC), gpr_time_from_millis(deadline_ms, GPR_TIMESPAN));
    u->details = grpc_empty_slice();
    u->cluster.key = rpc__slice_static(RPC__CLUSTER_KEY);
    u->cluster.value = grpc_slice_from_copied_string(rpc->cluster);
    grpc_metadata_array_init(&u->initial);
    grpc_metadata_array_init(&u->trailing);
    set_request(u, payload);
    if (grpc_channel_check_connectivity_state(u->shared->channel, 1) == GRPC_CHANNEL_READY) {
        start_call(u);
        return TC_OK;
    }
    gpr_timespec soon = gpr_time_from_millis(1, GPR_TIMESPAN);
    watch_connectivity(u, GRPC_CHANNEL_IDLE, gpr_time_add(gpr_now(GPR_CLOCK_MONOTONIC), soon));
    return TC_OK;
}

tc_err rpc_unary(struct rpc *rpc, const char *target, const char *method, struct tc_slice payload,
                 uint32_t deadline_ms, rpc_reply_fn done, void *user) {
    if (!rpc__target_ok(target))
        return TC_EINVAL;
    return begin_call(rpc, /* channel= */ NULL, target, method, payload, deadline_ms, done, user);
}

bool rpc_unary_connected(struct rpc *rpc, const char *target) {
    pthread_mutex_lock(&rpc->lock);
    struct rpc__unary_target *t = tc_map_get(&rpc->unary_targets_by_name, tc_slice_str(target));
    bool connected =
        t && grpc_channel_check_connectivity_state(t->shared->channel, 0) == GRPC_CHANNEL_READY;
    pthread_mutex_unlock(&rpc->lock);
    return connected;
}

tc_err rpc_channel_open(struct rpc *rpc, const char *region, const char *target,
                        struct rpc_channel **ret_channel) {
    TC_ASSERT(rpc->region[0] != '\0');
    if (!rpc__target_ok(target))
        return TC_EINVAL;
    grpc_channel *channel = rpc__region_channel_new(rpc, region, target);
    if (channel == NULL)
        return TC_EAUTH;
    *ret_channel = shared_new(rpc, channel);
    return TC_OK;
}

tc_err rpc_channel_call(struct rpc_channel *channel, const char *method, struct tc_slice payload,
                        uint32_t deadline_ms, rpc_reply_fn done, void *user) {
    if (__atomic_load_n(&channel->connected, __ATOMIC_RELAXED) &&
        grpc_channel_check_connectivity_state(channel->channel, 0) != GRPC_CHANNEL_READY)
        return TC_EUNAVAILABLE;
    return begin_call(channel->rpc, channel, /* target= */ "", method, payload, deadline_ms, done,
                      user);
}

void rpc_channel_close(struct rpc_channel *channel) {
    if (channel)
        shared_unref(channel);
}

struct waiter {
    pthread_mutex_t lock;
    pthread_cond_t changed;
    bool done;
    tc_err err;
    struct tc_buf *payload;
};

static void wake_waiter(void *user, const struct rpc_reply *reply) {
    struct waiter *w = user;
    pthread_mutex_lock(&w->lock);
    w->err = reply->err;
    if (w->payload)
        tc_buf_append_slice(w->payload, reply->payload);
    w->done = true;
    pthread_cond_signal(&w->changed);
    pthread_mutex_unlock(&w->lock);
}

tc_err rpc_unary_wait(struct rpc *rpc, const char *target, const char *method,
                      struct tc_slice payload, uint32_t deadline_ms, struct tc_buf *ret_payload) {
    struct waiter w = {.lock = PTHREAD_MUTEX_INITIALIZER,
                       .changed = PTHREAD_COND_INITIALIZER,
                       .payload = ret_payload};
    TC_TRY(rpc_unary(rpc, target, method, payload, deadline_ms, wake_waiter, &w));
    bool paused = rpc__poll_pause(rpc);
    pthread_mutex_lock(&w.lock);
    while (!w.done)
        pthread_cond_wait(&w.changed, &w.lock);
    pthread_mutex_unlock(&w.lock);
    pthread_mutex_destroy(&w.lock);
    pthread_cond_destroy(&w.changed);
    rpc__poll_resume(rpc, paused);
    return w.err;
}

void rpc__unary_stop(struct rpc *rpc) {
    pthread_mutex_lock(&rpc->lock);
    for (struct tc_list *l = rpc->unary_calls.next; l != &rpc->unary_calls; l = l->next) {
        struct unary *u = TC_CONTAINER(l, struct unary, link);
        if (u->call)
            grpc_call_cancel(u->call, NULL);
    }
    while (rpc->unary_call_count > 0)
        pthread_cond_wait(&rpc->changed, &rpc->lock);
    while (!tc_list_empty(&rpc->unary_targets))
        evict_oldest_target(rpc);
    tc_map_deinit(&rpc->unary_targets_by_name);
    pthread_mutex_unlock(&rpc->lock);
}
