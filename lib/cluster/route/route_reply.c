/* Decodes and verifies the responses of storage nodes. Large ones go to the pool. */
#include "cluster/route/route_private.h"

#include "base/alloc.h"
#include "base/assert.h"
#include "cluster/route/route_trace_private.h"
#include "daemon/compute/compute.h"
#include "proto/bytes.h"
#include "proto/checksum.h"

#include <stdlib.h>

static const ProtobufCMessageDescriptor *reply_type(enum route_call_kind kind) {
    switch (kind) {
    case ROUTE_ITEM:
        return &tercet__pb__item_reply__descriptor;
    case ROUTE_RANGE:
        return &tercet__pb__range_reply__descriptor;
    case ROUTE_TXN:
        return &tercet__pb__txn_reply__descriptor;
    case ROUTE_GLOBAL:
        return &tercet__pb__group_reply__descriptor;
    case ROUTE_INDEX:
        break;
    }
    return &tercet__pb__index_reply__descriptor;
}

static const Tercet__Pb__Partition *routing_hint_of(enum route_call_kind kind,
                                                    const ProtobufCMessage *reply) {
    switch (kind) {
    case ROUTE_ITEM:
        return ((const Tercet__Pb__ItemReply *)reply)->moved;
    case ROUTE_RANGE:
        return ((const Tercet__Pb__RangeReply *)reply)->moved;
    case ROUTE_TXN:
        return ((const Tercet__Pb__TxnReply *)reply)->moved;
    case ROUTE_GLOBAL:
        return ((const Tercet__Pb__GroupReply *)reply)->moved;
    case ROUTE_INDEX:
        break;
    }
    return ((const Tercet__Pb__IndexReply *)reply)->moved;
}

static void save_fencing_token(struct route *r, const struct route_call *c,
                               const Tercet__Pb__TxnPass *pass) {
    if (pass == NULL || c->partition == NULL)
        return;
    pthread_mutex_lock(&r->lock);
    c->partition->pass =
        (struct route_fencing_token){pass->group_id, pass->term, pass->number, pass->claims_tokens};
    c->partition->pass_ns = daemon_now_ns();
    pthread_mutex_unlock(&r->lock);
}

bool route_cached_fencing_token(struct route *r, uint64_t table_id, struct tc_slice key,
                                struct route_fencing_token *ret_pass) {
    pthread_mutex_lock(&r->lock);
    struct route_partition *p = route__partition_get(r, table_id, key, /* before= */ false);
    bool fresh = p && p->pass_ns != 0 && daemon_now_ns() < p->pass_ns + ROUTE_PASS_NS;
    if (fresh)
        *ret_pass = p->pass;
    pthread_mutex_unlock(&r->lock);
    route__partition_unref(p);
    return fresh;
}

/* Return NULL if the reply is damaged. */
static ProtobufCMessage *unpack_reply(struct route_call *c, const struct rpc_reply *reply) {
    ProtobufCMessage *message =
        proto_unpack(reply_type(c->kind), NULL, reply->payload.len, reply->payload.data);
    if (message && reply->err == TC_OK && c->copy)
        c->copy(c, message);
    if (proto_checksum_verify(message))
        return message;
    protobuf_c_message_free_unpacked(message, NULL);
    return NULL;
}

static void handle_response(struct route_call *c, const struct rpc_reply *reply) {
    struct route *r = c->route;
    ProtobufCMessage *message = NULL;
    tc_err err = reply->err;
    if (reply->from_peer) {
        message = unpack_reply(c, reply);
        if (message == NULL)
            err = TC_EUNKNOWN;
    }
    if (message && c->kind == ROUTE_TXN)
        save_fencing_token(r, c, ((const Tercet__Pb__TxnReply *)message)->pass);
    route__attempt_ended(r, c, err, message, message ? routing_hint_of(c->kind, message) : NULL);
    if (message)
        protobuf_c_message_free_unpacked(message, NULL);
}

struct large_response {
    struct compute_job job;
    struct route_call *call;
    struct rpc_reply reply;
};

static void handle_large_response(struct compute_job *job, unsigned thread_index) {
    struct large_response *large = TC_CONTAINER(job, struct large_response, job);
    (void)thread_index;
    handle_response(large->call, &large->reply);
    rpc_frames_unref(large->reply.frames);
    free(large);
}

void route__on_storage_response(void *user, const struct rpc_reply *reply) {
    struct route_call *c = user;
    struct compute_pool *pool = c->route->config.pool;
    route__trace_response(c);
    route__note_message(c->route, c->table_id, reply->payload.len);
    if (pool == NULL || reply->payload.len < COMPUTE_BYTES_MIN) {
        handle_response(c, reply);
        return;
    }
    struct large_response *large = tc_malloc(sizeof *large);
    *large = (struct large_response){
        .job = {.run = handle_large_response, .owner = c->table_id, .bytes = reply->payload.len},
        .call = c,
        .reply = *reply};
    (void)rpc_frames_ref(reply->frames);
    if (!compute_pool_submit(pool, &large->job))
        handle_large_response(&large->job, 0);
}
