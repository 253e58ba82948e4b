#include "engine/store/runtime/call.h"

#include "base/assert.h"
#include "engine/addrbook/exchange.h"
#include "engine/store/runtime/runtime.h"
#include "proto/methods.h"

#include <stdio.h>
#include <stdlib.h>

enum {
    CALL_DEADLINE_MS = 1500,
    RELAY_DEADLINE_MS = 500,
};

static const char *method_of(enum store_call_kind kind) {
    switch (kind) {
    case STORE_CALL_CREATE:
        return RPC_STORAGE_CREATE_REPLICA;
    case STORE_CALL_DELETE:
        return RPC_STORAGE_DELETE_REPLICA;
    case STORE_CALL_ALIVE:
    case STORE_CALL_RELAY:
    case STORE_CALL_HOLDS:
        return RPC_STORAGE_REPLICA_ALIVE;
    case STORE_CALL_LOOKUP:
        return RPC_STORAGE_GET_PARTITION;
    case STORE_CALL_ADDRESSES:
        return RPC_CLUSTER_ADDRESSES;
    case STORE_CALL_DUPLICATE:
        return RPC_STORAGE_NODE_INFO;
    case STORE_CALL_PRESPLIT:
        return RPC_STORAGE_SPLIT;
    }
    return "";
}

/* A relayed probe must time out before the call that requested it. */
static uint32_t deadline_ms_of(enum store_call_kind kind) {
    return kind == STORE_CALL_RELAY ? RELAY_DEADLINE_MS : CALL_DEADLINE_MS;
}

tc_err store__call(struct store *s, const struct store_call *call, const char *addr,
                   const ProtobufCMessage *msg, uint64_t *ret_id) {
    if (s->runtime.call_count >= STORE_CALLS_MAX || addr[0] == 0)
        return TC_EBUSY;
    struct store_call *c = calloc(1, sizeof *c);
    TC_ASSERT(c != NULL);
    *c = *call;
    c->id = ++s->runtime.next_call;
    tc_list_push_back(&s->runtime.calls, &c->link);
    s->runtime.call_count++;
    struct store_effect e = {
        .token = c->id, .method = method_of(c->kind), .deadline_ms = deadline_ms_of(c->kind)};
    (void)snprintf(e.addr, sizeof e.addr, "%s", addr);
    proto_append(&e.payload, msg);
    store__call_send(s, &e);
    *ret_id = c->id;
    return TC_OK;
}

struct store_call *store__call_take(struct store *s, uint64_t id) {
    for (struct tc_list *at = s->runtime.calls.next; at != &s->runtime.calls; at = at->next) {
        struct store_call *c = TC_CONTAINER(at, struct store_call, link);
        if (c->id != id)
            continue;
        tc_list_remove(at);
        s->runtime.call_count--;
        return c;
    }
    return NULL;
}

void store__calls_deinit(struct store *s) {
    for (struct tc_list *n = tc_list_pop_front(&s->runtime.calls); n;
         n = tc_list_pop_front(&s->runtime.calls))
        free(TC_CONTAINER(n, struct store_call, link));
    s->runtime.call_count = 0;
}
