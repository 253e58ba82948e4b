/* Sends lookups to memds. Every cache access, hit or miss, queues one lookup, and batches are sent
 * at a fixed pace. If a request is waiting for a lookup and no batch is in flight, the queue is
 * sent immediately, and later batches are delayed to compensate. As a result, neither the number of
 * lookups nor the number of messages depends on the contents of the cache. */
#include "cluster/route/route_private.h"

#include "base/assert.h"
#include "cluster/route/route_trace_private.h"
#include "proto/arena.h"

#include <stdio.h>
#include <stdlib.h>

/* Return the last queued batch, or queue a new one if that is full. */
static struct route_batch *get_open_batch(struct route *r) {
    struct route_batch *b = r->queue_last;
    if (b && b->count < ROUTE__LOOKUPS_PER_BATCH_MAX && b->request.len < ROUTE__BYTES_PER_BATCH_MAX)
        return b;
    b = route__batch_new(r);
    *r->queue_tail = b;
    r->queue_tail = &b->next;
    r->queue_last = b;
    return b;
}

void route__lookup_add(struct route *r, struct tc_slice name, uint64_t table_id,
                       struct tc_slice key, bool before, struct route_find *find,
                       struct route_call *call) {
    bool waits = find != NULL || call != NULL;
    if (r->queue_count >= ROUTE_LOOKUPS_MAX && !waits) {
        r->stats.dropped++;
        return;
    }
    struct route_batch *b = get_open_batch(r);
    if (find) {
        find->asked = b;
        find->asked_at = b->count;
        find->next = r->finds;
        r->finds = find;
        route__trace_join(b, find->trace);
    }
    if (call) {
        call->asked = b;
        call->asked_at = b->count;
        call->next = r->calls;
        r->calls = call;
        route__trace_join(b, call->trace);
    }
    struct route_lookup l = {table_id, table_id ? key : name, before};
    route__batch_add(b, &l);
    b->waiter_count += waits;
    r->queue_waiters += waits;
    r->queue_count++;
    r->stats.lookups++;
}

static struct route_batch *pop_batch(struct route *r) {
    struct route_batch *b = r->queue_head;
    r->queue_head = b->next;
    if (r->queue_head == NULL) {
        r->queue_tail = &r->queue_head;
        r->queue_last = NULL;
    }
    TC_ASSERT(r->queue_count >= b->count && r->queue_waiters >= b->waiter_count);
    r->queue_count -= b->count;
    r->queue_waiters -= b->waiter_count;
    return b;
}

void route__lookups_drop(struct route *r) {
    TC_ASSERT(r->finds == NULL && r->calls == NULL);
    while (r->queue_head)
        route__batch_free(pop_batch(r));
}

/* Return the earliest time at which the next batch may be sent. */
static uint64_t next_send_ns(const struct route *r) {
    if (r->queue_head->next != NULL || (r->queue_waiters > 0 && r->batches_in_flight == 0))
        return 0;
    uint64_t paced_ns = r->sent_ns + ROUTE__PACE_NS;
    return r->queue_waiters > 0 && paced_ns < r->refresh_ns ? paced_ns : r->refresh_ns;
}

/* Make the retry thread flush the queue no later than at_ns. Requires route.lock. */
static void arm_flush_timer(struct route *r, uint64_t at_ns) {
    if (r->armed_ns != 0 && r->armed_ns <= at_ns)
        return;
    r->armed_ns = at_ns;
    route__retry_flush(r, at_ns);
}

/* Return true if a batch may be sent now. If it is too early, set the timer. Requires route.lock.
 */
static bool batch_is_due(struct route *r) {
    if (r->queue_head == NULL || r->closing || r->batches_in_flight >= ROUTE__BATCHES_IN_FLIGHT_MAX)
        return false;
    uint64_t now_ns = daemon_now_ns(), at_ns = next_send_ns(r);
    if (now_ns < at_ns) {
        arm_flush_timer(r, r->queue_waiters > 0 ? at_ns : at_ns + ROUTE__BACKSTOP_NS);
        return false;
    }
    uint64_t after_ns = (r->refresh_ns > now_ns ? r->refresh_ns : now_ns) + ROUTE__PACE_NS;
    uint64_t last_ns = now_ns + ROUTE__AHEAD_NS;
    r->refresh_ns = after_ns < last_ns ? after_ns : last_ns;
    r->sent_ns = now_ns;
    return true;
}

static struct route_batch *take_batch(struct route *r) {
    if (!batch_is_due(r))
        return NULL;
    struct route_batch *b = pop_batch(r);
    Tercet__Pb__LookupRequest rest = TERCET__PB__LOOKUP_REQUEST__INIT;
    rest.once = true;
    proto_append(&b->request, &rest.base); /* protobuf merges concatenated messages */
    if (b->context.is_sampled)
        tracing_append_context(&b->request, &b->context);
    b->sent = true;
    r->batches_in_flight++;
    return b;
}

static void send_batch(struct route *r, struct route_batch *b);

static void finish_batch(struct route *r, struct route_batch *b,
                         const Tercet__Pb__LookupReply *reply, tc_err err) {
    pthread_mutex_lock(&r->lock);
    TC_ASSERT(b->sent && r->batches_in_flight > 0);
    r->batches_in_flight--;
    pthread_mutex_unlock(&r->lock);
    route__handle_lookup_response(r, b, reply, err);
    route__batch_free(b);
    route__lookup_flush(r);
}

static void on_memds_response(void *user, const struct rpc_reply *reply) {
    struct route_batch *b = user;
    struct route *r = b->route;
    struct tc_arena arena = {0};
    const Tercet__Pb__LookupReply *pb = NULL;
    if (reply->err == TC_OK)
        pb = proto_arena_unpack(&arena, &tercet__pb__lookup_reply__descriptor, reply->payload);
    if (pb)
        route__clock_learn(r, b->sent_ns, pb->wall_ms);
    bool has_untried = pb == NULL && b->tries < daemon_peers_count(r->memds);
    pthread_mutex_lock(&r->lock);
    bool again = has_untried && !r->closing;
    if (again)
        route__trace_batch_failed(b, reply->err == TC_OK ? TC_ECORRUPT : reply->err);
    pthread_mutex_unlock(&r->lock);
    if (again)
        send_batch(r, b); /* try the next memds node */
    else
        finish_batch(r, b, pb, reply->err == TC_OK ? TC_ECORRUPT : TC_EUNAVAILABLE);
    tc_arena_deinit(&arena);
}

static void send_batch(struct route *r, struct route_batch *b) {
    tc_err err = TC_EUNAVAILABLE;
    const struct daemon_peer_list *memds = daemon_peers_acquire(r->memds);
    while (err != TC_OK && b->tries++ < memds->count) {
        size_t turn = __atomic_fetch_add(&r->memds_turn, 1, __ATOMIC_RELAXED) % memds->count;
        (void)snprintf(b->address, sizeof b->address, "%s", rpc_peer_target(memds->at[turn]));
        b->sent_ns = daemon_now_ns();
        err = rpc_peer_request(memds->at[turn], TERCET__PB__FRAME_KIND__FRAME_LOOKUP,
                               tc_buf_slice(&b->request), ROUTE__LOOKUP_MS, on_memds_response, b);
    }
    daemon_peers_release(r->memds);
    if (err != TC_OK)
        finish_batch(r, b, NULL, TC_EUNAVAILABLE);
}

void route__lookup_flush(struct route *r) {
    for (;;) {
        pthread_mutex_lock(&r->lock);
        struct route_batch *b = take_batch(r);
        pthread_mutex_unlock(&r->lock);
        if (b == NULL)
            return;
        send_batch(r, b);
    }
}
