#include "cluster/route/route_private.h"

#include "base/assert.h"
#include "base/backoff.h"
#include "base/mutant.h"
#include "cluster/route/route_trace_private.h"
#include "proto/bytes.h"
#include "proto/checksum.h"
#include "rpc/peer.h"
#include "telemetry/tracing/tracing.h"

#include <stdlib.h>

enum {
    CONFLICTS_MAX = 35, /* about two seconds of retries in total */
    CONFLICT_NS = 2000000,
    CONFLICT_NS_MAX = 64000000,
};

static_assert(sizeof(Tercet__Pb__GroupRequest) <= sizeof(Tercet__Pb__ItemRequest),
              "global tables do not enlarge the calls of clients");

static void send_attempt(struct route *r, struct route_call *c);

void route__finished(struct route *r) {
    pthread_mutex_lock(&r->lock);
    TC_ASSERT(r->in_flight > 0);
    if (--r->in_flight == 0)
        pthread_cond_broadcast(&r->idle);
    pthread_mutex_unlock(&r->lock);
}

void route__begun(struct route *r, bool missed) {
    r->in_flight += missed ? 2 : 1;
}

/* Return true for writes of client items. Index rows do not count: writing them is idempotent. */
static bool is_write(const struct route_call *c) {
    if (c->kind == ROUTE_ITEM)
        return c->request.item.op != TERCET__PB__ITEM_OP__ITEM_GET;
    return c->kind == ROUTE_TXN && (c->request.txn.step == TERCET__PB__TXN_STEP__TXN_PREPARE ||
                                    c->request.txn.step == TERCET__PB__TXN_STEP__TXN_DECIDE);
}

/* Record the keys as recently written, whatever the outcome. Eventually consistent reads of them
 * then go to the leader for a short time. */
static void note_writes(struct route *r, const struct route_call *c, uint64_t group_id) {
    const Tercet__Pb__TxnRequest *txn = &c->request.txn;
    uint64_t now_ns = daemon_now_ns();
    if (c->kind == ROUTE_ITEM) {
        route__recent_wrote(&r->recent, c->table_id, group_id, c->key, now_ns);
        return;
    }
    for (size_t i = 0; i < txn->n_actions; i++)
        route__recent_wrote(&r->recent, c->table_id, group_id, proto_slice(txn->actions[i]->key),
                            now_ns);
}

/* All members of the union begin with their base. */
static ProtobufCMessage *request_of(struct route_call *c) {
    return &c->request.item.base;
}

static void finish_call(struct route_call *c, tc_err err, const ProtobufCMessage *reply) {
    struct route *r = c->route;
    struct route_partition *p = c->partition;
    route__trace_end(c, err, NULL);
    c->partition = NULL;
    /* An earlier attempt may have been applied, even though the last one failed. */
    if (c->maybe_applied && err != TC_OK && reply == NULL)
        err = TC_EUNKNOWN;
    if (reply && !c->any_replica)
        route__note_served(r);
    if (TC_MUTANT("unknown-reported-as-rejected") &&
        err == TC_EUNKNOWN) /* reports a possibly applied write as rejected */
        err = TC_ETHROTTLED;
    if (p && is_write(c))
        note_writes(r, c, p->pb->group_id);
    proto_checksum_clear(request_of(c)); /* the caller may change the request and send it again */
    c->done(c, err, reply, p ? p->pb : NULL);
    route__partition_unref(p);
    route__finished(r);
}

/* The counter makes IDs unique within this router, and the random seed makes them unique across
 * routers. */
void route_new_id(struct route *r, uint8_t ret_id[16]) {
    uint64_t count = __atomic_add_fetch(&r->id_count, 1, __ATOMIC_RELAXED);
    uint64_t id[2] = {r->id_seed[0] + count, r->id_seed[1]};
    memcpy(ret_id, id, sizeof id);
}

/* Return a reference to the cached partition, or NULL if the call must wait for memds. Requires
 * route.lock. */
static struct route_partition *begin_call(struct route *r, struct route_call *c) {
    struct route_partition *p = route__partition_get(r, c->table_id, c->key, c->before);
    r->stats.calls++;
    r->stats.call_misses += p == NULL;
    route__begun(r, p == NULL);
    if (p == NULL)
        route__trace_lookup(c);
    route__lookup_add(r, TC_SLICE_EMPTY, c->table_id, c->key, c->before, NULL, p ? NULL : c);
    return p;
}

static void reset_call(struct route *r, struct route_call *c) {
    c->route = r;
    c->partition = NULL;
    c->attempts = c->conflicts = 0;
    c->maybe_applied = false;
    c->span.name = NULL;
    proto_checksum_set(request_of(c));
    route_new_id(r, c->request_id);
}

void route_call_later(struct route *r, struct route_call *c, uint64_t delay_ns) {
    reset_call(r, c);
    pthread_mutex_lock(&r->lock);
    bool rejected = r->closing;
    r->in_flight += !rejected;
    pthread_mutex_unlock(&r->lock);
    if (rejected)
        c->done(c, TC_EUNAVAILABLE, NULL, NULL);
    else
        route__retry_call(r, c, delay_ns);
}

void route_call(struct route *r, struct route_call *c) {
    reset_call(r, c);
    pthread_mutex_lock(&r->lock);
    bool rejected = r->closing;
    struct route_partition *p = rejected ? NULL : begin_call(r, c);
    pthread_mutex_unlock(&r->lock);
    if (rejected) {
        c->done(c, TC_EUNAVAILABLE, NULL, NULL);
        return;
    }
    route__lookup_flush(r); /* flush first: r may be freed as soon as the call completes */
    if (p)
        route__call_routed(r, c, TC_OK, p);
    else
        route__finished(r);
}

static uint64_t backoff_ns(const struct route_call *c) {
    return tc_backoff(ROUTE__RETRY_MIN_NS, c->attempts, ROUTE__RETRY_MAX_NS);
}

/* Schedule a retry, or fail with err if the retry would miss the deadline. */
static void retry_or_fail(struct route *r, struct route_call *c, tc_err err, uint64_t delay_ns) {
    if (daemon_now_ns() + delay_ns >= c->deadline_ns) {
        finish_call(c, err, NULL);
        return;
    }
    pthread_mutex_lock(&r->lock);
    r->stats.retries++;
    pthread_mutex_unlock(&r->lock);
    route__retry_call(r, c, delay_ns);
}

/* Return the error for a partition that cannot be found. Transaction callers get TC_ENOTFOUND,
 * because they need to know that the table may have been deleted. */
static tc_err missing_partition_error(const struct route_call *c) {
    return c->kind == ROUTE_TXN ? TC_ENOTFOUND : TC_EUNAVAILABLE;
}

void route__call_routed(struct route *r, struct route_call *c, tc_err err,
                        struct route_partition *p) {
    if (p == NULL) {
        retry_or_fail(r, c, err == TC_OK || err == TC_ENOTFOUND ? missing_partition_error(c) : err,
                      ROUTE__RETRY_MAX_NS / 2);
        return;
    }
    route__partition_unref(c->partition);
    c->partition = p;
    send_attempt(r, c);
}

/* Return true if a retry should refresh the partition from memds. A refresh is needed when all
 * replicas have moved, since no node can then correct the route. Refreshes are rate-limited per
 * partition so that retries do not multiply the load on memds. Requires route.lock. */
static bool should_refresh_partition(struct route_partition *p) {
    uint64_t now_ns = daemon_now_ns();
    if (now_ns < p->asked_ns + ROUTE__REFRESH_INTERVAL_NS)
        return false;
    p->asked_ns = now_ns;
    return true;
}

void route__call_retry(struct route *r, struct route_call *c) {
    pthread_mutex_lock(&r->lock);
    struct route_partition *p = route__partition_get(r, c->table_id, c->key, c->before);
    bool ask = p == NULL || should_refresh_partition(p);
    if (p == NULL)
        route__trace_lookup(c);
    if (ask)
        route__lookup_add(r, TC_SLICE_EMPTY, c->table_id, c->key, c->before, NULL, p ? NULL : c);
    pthread_mutex_unlock(&r->lock);
    if (ask)
        route__lookup_flush(r); /* r may be freed once the call completes */
    if (p)
        route__call_routed(r, c, TC_OK, p);
}

static const Tercet__Pb__Member *member_of(const Tercet__Pb__Partition *p, uint32_t replica_id) {
    for (size_t i = 0; i < p->n_members; i++)
        if (p->members[i]->replica_id == replica_id)
            return p->members[i];
    return NULL;
}

/* Return true if the call may go to a replica in the local zone instead of the leader. */
static bool may_use_local_replica(const struct route *r, const struct route_call *c,
                                  uint64_t now_ns) {
    if (!c->any_replica || c->attempts > 0)
        return false;
    if (c->kind == ROUTE_ITEM)
        return !route__recent_item(&r->recent, c->table_id, c->key, now_ns);
    struct tc_slice start = proto_slice(c->request.range.start);
    struct tc_slice end = proto_slice(c->request.range.end);
    return !route__recent_range(&r->recent, c->table_id, c->partition->pb->group_id, start, end,
                                now_ns);
}

/* Choose the replica for this attempt. Prefer the local zone if the call allows it. Otherwise try
 * the leader first; retries alternate between the leader and the other members. */
static const Tercet__Pb__Member *choose_replica(const struct route *r, const struct route_call *c,
                                                uint64_t now_ns) {
    const Tercet__Pb__Partition *p = c->partition->pb;
    if (p->n_members == 0)
        return NULL;
    if (may_use_local_replica(r, c, now_ns)) {
        for (size_t i = 0; i < p->n_members; i++)
            if (p->members[i]->role == TERCET__PB__MEMBER_ROLE__MEMBER_STORAGE &&
                strcmp(p->members[i]->zone, r->config.zone) == 0)
                return p->members[i];
    }
    const Tercet__Pb__Member *leader = member_of(p, p->leader_replica_id);
    if (leader && !(c->attempts & 1))
        return leader;
    return p->members[(c->attempts + c->request_id[0]) % p->n_members];
}

static void apply_routing_hint(struct route *r, const Tercet__Pb__Partition *moved) {
    if (moved == NULL || moved->n_members == 0)
        return;
    Tercet__Pb__Partition *copy = route__partition_dup(moved);
    pthread_mutex_lock(&r->lock);
    r->stats.moved++;
    route__partition_put(r, copy);
    pthread_mutex_unlock(&r->lock);
}

void route__attempt_ended(struct route *r, struct route_call *c, tc_err err,
                          const ProtobufCMessage *reply, const Tercet__Pb__Partition *moved) {
    route__trace_end(c, err, reply);
    c->attempts++;
    if (err == TC_ECORRUPT && !proto_checksum_verify(request_of(c))) {
        finish_call(c, err, NULL); /* the damage is in this process, so a retry cannot help */
        return;
    }
    switch ((int)err) {
    case TC_ENOTLEADER:
    case TC_EMOVED:
        apply_routing_hint(r, moved);
        /* Retry immediately if the node named a leader. Otherwise an election is in progress, so
         * back off. */
        retry_or_fail(r, c, TC_EUNAVAILABLE,
                      moved && moved->leader_replica_id != 0 && c->attempts < 3 ? 0
                                                                                : backoff_ns(c));
        return;
    case TC_EUNKNOWN:
    case TC_ETIMEOUT:
    case TC_ECLOSED:
        c->maybe_applied = true;
        retry_or_fail(r, c, TC_EUNKNOWN, backoff_ns(c));
        return;
    case TC_EUNAVAILABLE:
    case TC_EBUSY:
    case TC_ENOTFOUND: /* the node has no replica of the group, so the route is stale */
    case TC_ESTALE:
    case TC_ECORRUPT: /* the replica is corrupt, or the request was damaged on its way */
    case TC_EKEY:
    case TC_EIO:
        if (err != TC_ENOTFOUND || reply == NULL || moved == NULL)
            apply_routing_hint(r, moved);
        retry_or_fail(r, c, err == TC_ENOTFOUND ? missing_partition_error(c) : err, backoff_ns(c));
        return;
    case TC_ECONFLICT: /* transactions are short, so wait and retry */
        c->attempts--;
        if (c->conflicts++ < CONFLICTS_MAX)
            retry_or_fail(r, c, err, tc_backoff(CONFLICT_NS, c->conflicts, CONFLICT_NS_MAX));
        else
            finish_call(c, err, reply);
        return;
    case TC_ETHROTTLED: /* returned before the leader checks for a duplicate request */
    case TC_EFULL:
    case TC_ENOMEM:
    case TC_EUNSUPPORTED:
        if (c->maybe_applied && is_write(c) &&
            !(TC_MUTANT("throttled-decision-is-final") && c->kind == ROUTE_TXN) &&
            !(TC_MUTANT("throttled-retry-is-final") && c->kind == ROUTE_ITEM))
            retry_or_fail(r, c, TC_EUNKNOWN, backoff_ns(c));
        else if (r->config.retries_throttled && err != TC_EUNSUPPORTED)
            retry_or_fail(r, c, err, backoff_ns(c));
        else
            finish_call(c, err, reply);
        return;
    default:
        finish_call(c, err, reply);
    }
}

/* Return true if the request has keys outside its partition. The caller must then split it again.
 */
static bool spans_partitions(const struct route_call *c) {
    const Tercet__Pb__IndexRequest *index = &c->request.index;
    const Tercet__Pb__TxnRequest *txn = &c->request.txn;
    bool finishes = c->kind == ROUTE_TXN && txn->step == TERCET__PB__TXN_STEP__TXN_FINISH;
    for (size_t i = 0; c->kind == ROUTE_TXN && i < txn->n_actions; i++)
        if (!route__partition_holds(c->partition->pb, proto_slice(txn->actions[i]->key),
                                    /* before= */ false))
            return true;
    for (size_t i = 0; finishes && i < txn->n_parts; i++)
        if (!route__partition_holds(c->partition->pb, proto_slice(txn->parts[i]->key),
                                    /* before= */ false))
            return true;
    if (c->kind != ROUTE_INDEX || index->n_rows == 0)
        return false;
    const Tercet__Pb__IndexRow *last = index->rows[index->n_rows - 1];
    return !route__partition_holds(c->partition->pb, proto_slice(last->key), /* before= */ false);
}

static tc_err send_request(struct route_call *c, struct rpc_peer *peer, uint32_t kind,
                           ProtobufCMessage *request, uint32_t deadline_ms) {
    struct tc_buf packed = {0};
    proto_checksum_readdress(request);
    proto_checksum_append(&packed, request);
    if (c->trace != NULL && c->trace->context.is_sampled)
        tracing_propagate(c->trace, c->span.id, &packed);
    route__note_message(c->route, c->table_id, packed.len);
    const tc_err err = rpc_peer_request(peer, kind, tc_buf_slice(&packed), deadline_ms,
                                        route__on_storage_response, c);
    tc_buf_deinit(&packed);
    return err;
}

static tc_err send_to(struct route_call *c, struct rpc_peer *peer, uint32_t deadline_ms) {
    const Tercet__Pb__Partition *p = c->partition->pb;
    if (TC_MUTANT("retry-with-new-request-id")) /* storage cannot detect the duplicate */
        route_new_id(c->route, c->request_id);
    const ProtobufCBinaryData id = {sizeof c->request_id, c->request_id};
    switch (c->kind) {
    case ROUTE_RANGE:
        c->request.range.group_id = p->group_id;
        c->request.range.epoch = p->epoch;
        return send_request(c, peer, TERCET__PB__FRAME_KIND__FRAME_RANGE, &c->request.range.base,
                            deadline_ms);
    case ROUTE_INDEX:
        c->request.index.group_id = p->group_id;
        c->request.index.epoch = p->epoch;
        c->request.index.request_id = id;
        return send_request(c, peer, TERCET__PB__FRAME_KIND__FRAME_INDEX, &c->request.index.base,
                            deadline_ms);
    case ROUTE_TXN:
        c->request.txn.group_id = p->group_id;
        c->request.txn.epoch = p->epoch;
        return send_request(c, peer, TERCET__PB__FRAME_KIND__FRAME_TXN, &c->request.txn.base,
                            deadline_ms);
    case ROUTE_GLOBAL:
        c->request.global.group_id = p->group_id;
        c->request.global.partition_epoch = p->epoch;
        return send_request(c, peer, TERCET__PB__FRAME_KIND__FRAME_GLOBAL, &c->request.global.base,
                            deadline_ms);
    case ROUTE_ITEM:
        break;
    }
    c->request.item.group_id = p->group_id;
    c->request.item.epoch = p->epoch;
    c->request.item.request_id = id;
    return send_request(c, peer, TERCET__PB__FRAME_KIND__FRAME_ITEM, &c->request.item.base,
                        deadline_ms);
}

static void send_attempt(struct route *r, struct route_call *c) {
    uint64_t now_ns = daemon_now_ns();
    if (now_ns >= c->deadline_ns) {
        finish_call(c, TC_EUNAVAILABLE, NULL);
        return;
    }
    if (spans_partitions(c)) {
        finish_call(c, TC_EMOVED, NULL);
        return;
    }
    uint64_t left_ms = (c->deadline_ns - now_ns) / 1000000u + 1;
    const Tercet__Pb__Member *m = choose_replica(r, c, now_ns);
    struct rpc_peer *peer = m ? route__peer(r, m->addr, c->table_id) : NULL;
    route__trace_attempt(c, m ? m->addr : "", now_ns);
    tc_err err =
        peer ? send_to(c, peer, (uint32_t)(left_ms < ROUTE_ATTEMPT_MS ? left_ms : ROUTE_ATTEMPT_MS))
             : TC_EUNAVAILABLE;
    if (err != TC_OK)
        route__attempt_ended(r, c, err, NULL, NULL);
}
