/* Unary calls between nodes. Each call gets one response or times out. */
#include "sim/store/world.h"

#include "base/assert.h"
#include "engine/addrbook/exchange.h"
#include "engine/store/replica/descriptor.h"
#include "proto/methods.h"

#include <stdlib.h>

#define CALL_TOKEN ((uint64_t)1 << 61)

static struct world_parcel *response_new(const struct world_parcel *call, uint32_t from,
                                         tc_err err) {
    struct world_parcel *p = world_parcel_new(PARCEL_CALLED, from);
    p->token = call->token;
    p->life = call->life;
    p->err = err;
    return p;
}

/* The memds responds within 20 ms, sometimes with TC_EUNAVAILABLE. */
static void call_memds(struct world_node *n, const struct store_effect *e) {
    struct world *w = n->w;
    struct world_parcel sent = {.token = e->token, .life = n->life};
    bool away = !w->calm && tc_prng_chance(&w->streams.addresses, 1, 4);
    struct world_parcel *response = response_new(&sent, n->id, away ? TC_EUNAVAILABLE : TC_OK);
    Tercet__Pb__AddressBook *asked =
        tercet__pb__address_book__unpack(NULL, e->payload.len, e->payload.data);
    TC_ASSERT(asked != NULL);
    if (!away)
        addrbook_handle_request(&w->addresses.memds, asked, w->now_ns, &response->bytes);
    tercet__pb__address_book__free_unpacked(asked, NULL);
    world_push(w, tc_prng_between(&w->streams.addresses, 1, 20) * WORLD_MS_NS, EVENT_PARCEL, n->id,
               0, response);
}

void world_call(struct world_node *n, const struct store_effect *e) {
    struct world *w = n->w;
    uint64_t delays[SIM_NET_COPIES_MAX];
    if (world_address_is_memds(e->addr)) {
        call_memds(n, e);
        return;
    }
    uint32_t to = world_address_find(w, e->addr);
    struct world_parcel sent = {.token = e->token, .life = n->life};
    world_push(w, e->deadline_ms * (uint64_t)WORLD_MS_NS, EVENT_PARCEL, n->id, 0,
               response_new(&sent, n->id, TC_ETIMEOUT));
    if (to == UINT32_MAX || sim_net_route(&w->net, n->id, to, delays) == 0)
        return;
    struct world_parcel *p = world_parcel_new(PARCEL_CALL, n->id);
    p->token = e->token;
    p->life = n->life;
    p->method = e->method;
    tc_buf_append_slice(&p->bytes, tc_buf_slice(&e->payload));
    world_push(w, delays[0], EVENT_PARCEL, to, 0, p);
}

static void send_response(struct world_node *n, uint32_t to, struct world_parcel *response) {
    struct world *w = n->w;
    uint64_t delays[SIM_NET_COPIES_MAX];
    if (sim_net_route(&w->net, n->id, to, delays) == 0)
        world_parcel_free(response);
    else
        world_push(w, delays[0], EVENT_PARCEL, to, 0, response);
}

/* ---- the receiving node */

/* Return the token for a response that comes later as an effect. */
static uint64_t expect_response(struct world_node *n, const struct world_parcel *p) {
    uint64_t token = CALL_TOKEN | ++n->w->call_count;
    struct world_parcel *response = response_new(p, n->id, TC_OK);
    response->group_id = p->from; /* this field holds the calling node */
    (void)tc_map_put(&n->w->calls, tc_map_u64_key(&token), response);
    return token;
}

static void handle_create_replica(struct world_node *n, const struct world_parcel *p) {
    Tercet__Pb__CreateReplicaRequest *m =
        tercet__pb__create_replica_request__unpack(NULL, p->bytes.len, p->bytes.data);
    TC_ASSERT(m != NULL);
    bool known = store__desc_find_creating(n->store, m->partition->group_id);
    struct store_disk disk = store_disk(n->store);
    store_create_replica_async(n->store, expect_response(n, p), m);
    if (!known && store__desc_find_creating(n->store, m->partition->group_id))
        world_disk_check_new_replica(n, &disk);
    world_trace(n->w, "%u  learner %u of group %lu is requested", n->id, m->replica_id,
                (unsigned long)m->partition->group_id);
    tercet__pb__create_replica_request__free_unpacked(m, NULL);
}

static void handle_delete_replica(struct world_node *n, const struct world_parcel *p) {
    Tercet__Pb__DeleteReplicaRequest *m =
        tercet__pb__delete_replica_request__unpack(NULL, p->bytes.len, p->bytes.data);
    TC_ASSERT(m != NULL);
    store_delete_request_async(n->store, expect_response(n, p), m);
    tercet__pb__delete_replica_request__free_unpacked(m, NULL);
}

static void get_partition(struct world_node *n, const struct world_parcel *p) {
    Tercet__Pb__GetPartitionRequest *m =
        tercet__pb__get_partition_request__unpack(NULL, p->bytes.len, p->bytes.data);
    TC_ASSERT(m != NULL);
    struct world_parcel *response = response_new(p, n->id, TC_OK);
    response->err = store_get_partition(n->store, m->group_id, &response->bytes);
    send_response(n, p->from, response);
    tercet__pb__get_partition_request__free_unpacked(m, NULL);
}

static void report_addresses(struct world_node *n, const struct world_parcel *p) {
    Tercet__Pb__AddressBook *m =
        tercet__pb__address_book__unpack(NULL, p->bytes.len, p->bytes.data);
    TC_ASSERT(m != NULL);
    struct world_parcel *response = response_new(p, n->id, TC_OK);
    store_addresses(n->store, m, &response->bytes);
    send_response(n, p->from, response);
    tercet__pb__address_book__free_unpacked(m, NULL);
}

static tc_err prepare_split(struct world_node *n, const struct world_parcel *p,
                            struct tc_buf *out) {
    Tercet__Pb__SplitRequest *m =
        tercet__pb__split_request__unpack(NULL, p->bytes.len, p->bytes.data);
    TC_ASSERT(m != NULL);
    tc_err err = store_split(n->store, m, out);
    tercet__pb__split_request__free_unpacked(m, NULL);
    return err;
}

/* The response comes later as an effect, possibly after a call to a third node. */
static void handle_replica_alive(struct world_node *n, const struct world_parcel *p) {
    Tercet__Pb__ReplicaAliveRequest *m =
        tercet__pb__replica_alive_request__unpack(NULL, p->bytes.len, p->bytes.data);
    TC_ASSERT(m != NULL);
    store_replica_alive(n->store, expect_response(n, p), m);
    tercet__pb__replica_alive_request__free_unpacked(m, NULL);
}

void world_call_deliver(struct world_node *n, const struct world_parcel *p) {
    if (p->kind == PARCEL_CALLED) {
        if (p->life == n->life)
            store_call_done(n->store, p->token, p->err, tc_buf_slice(&p->bytes));
        return;
    }
    if (strcmp(p->method, "/tercet.Storage/ReplicaAlive") == 0) {
        handle_replica_alive(n, p);
        return;
    }
    if (strcmp(p->method, "/tercet.Storage/GetPartition") == 0) {
        get_partition(n, p);
        return;
    }
    if (strcmp(p->method, RPC_CLUSTER_ADDRESSES) == 0) {
        report_addresses(n, p);
        return;
    }
    if (strcmp(p->method, "/tercet.Storage/NodeInfo") == 0) {
        struct world_parcel *response = response_new(p, n->id, TC_OK);
        store_node_info(n->store, 0, &response->bytes);
        send_response(n, p->from, response);
        return;
    }
    if (strcmp(p->method, "/tercet.Storage/Split") == 0) {
        struct world_parcel *response = response_new(p, n->id, TC_OK);
        response->err = prepare_split(n, p, &response->bytes);
        send_response(n, p->from, response);
        return;
    }
    if (strcmp(p->method, "/tercet.Storage/CreateReplica") == 0)
        handle_create_replica(n, p);
    else
        handle_delete_replica(n, p);
}

bool world_call_owns(uint64_t token) {
    return (token & CALL_TOKEN) != 0 && token >> 62 == 0;
}

void world_call_reply(struct world_node *n, const struct store_effect *e) {
    struct world_parcel *response = tc_map_del(&n->w->calls, tc_map_u64_key(&e->token));
    if (response == NULL)
        return;
    response->err = e->err;
    tc_buf_append_slice(&response->bytes, tc_buf_slice(&e->payload));
    send_response(n, (uint32_t)response->group_id, response);
}

void world_calls_deinit(struct world *w) {
    size_t at = 0;
    struct tc_slice key;
    void *value;
    while (tc_map_next(&w->calls, &at, &key, &value))
        world_parcel_free(value);
    tc_map_deinit(&w->calls);
}
