#include "node.h"

#include "base/assert.h"
#include "core/cluster/format_levels.h"
#include "engine/store/store.h"
#include "engine/system/system.h"
#include "env/sim/sim.h"
#include "proto/bytes.h"
#include "proto/checksum.h"
#include "rpc/rpc.h"

#include <stdlib.h>

enum {
    STEP_NS = 20 * 1000 * 1000,
    SETTLE_NS = 50 * STEP_NS,
    STEPS_MAX = 10000, /* of one run; deadlines end every call much earlier */
    RETRIES_MAX = 200,
};

static const uint64_t WALL_NS = UINT64_C(1800000000000000000);
static char address[] = "node:1", zone[] = "a";

struct pending {
    struct tc_list link;
    struct route_call *call;
    uint64_t token; /* 0: waits for due_ns */
    uint64_t due_ns;
};

/* A request that the store itself sends to an index's group or a transaction participant. */
struct forwarded {
    struct route_call call;
    ProtobufCMessage *request;
    uint64_t token;
};

static struct {
    struct sim_fs *fs;
    struct sim_clock clock;
    struct tc_prng prng;
    struct store_env env;
    struct store *store;
    uint8_t uuid[STORE_UUID_BYTES];
    struct tc_list pending;
    uint64_t last_id;
} node;

/* ---- what the router calls */

uint64_t __wrap_daemon_now_ns(void) {
    return node.clock.now_ns;
}

uint64_t __wrap_route_wall_ms(struct route *r) {
    (void)r;
    return (node.clock.now_ns + node.clock.wall_offset_ns) / 1000000;
}

void __wrap_route_new_id(struct route *r, uint8_t ret_id[16]) {
    const uint64_t id[2] = {++node.last_id, 1};
    (void)r;
    memcpy(ret_id, id, sizeof id);
}

static void enqueue_call(struct route_call *c, uint64_t delay_ns) {
    struct pending *p = malloc(sizeof *p);
    TC_ASSERT(p != NULL);
    *p = (struct pending){.call = c, .due_ns = node.clock.now_ns + delay_ns};
    tc_list_init(&p->link);
    tc_list_push_back(&node.pending, &p->link);
}

void node_call(struct route_call *c, uint64_t delay_ns) {
    c->attempts = 0;
    __wrap_route_new_id(NULL, c->request_id);
    enqueue_call(c, delay_ns);
}

void __wrap_route_call(struct route *r, struct route_call *c) {
    (void)r;
    node_call(c, 0);
}

void __wrap_route_call_later(struct route *r, struct route_call *c, uint64_t delay_ns) {
    (void)r;
    node_call(c, delay_ns);
}

/* ---- requests and replies */

static void send_to_store(const struct pending *p) {
    struct route_call *c = p->call;
    const ProtobufCBinaryData id = {sizeof c->request_id, c->request_id};
    const ProtobufCMessage *request = &c->request.item.base;
    TC_ASSERT(protobuf_c_message_get_packed_size(request) <= RPC_PAYLOAD_BYTES_MAX);
    switch (c->kind) {
    case ROUTE_ITEM:
        c->request.item.group_id = c->table_id;
        c->request.item.request_id = id;
        proto_checksum_readdress(&c->request.item.base);
        store_item_request_take(node.store, p->token,
                                (Tercet__Pb__ItemRequest *)proto_dup(&c->request.item.base));
        break;
    case ROUTE_RANGE:
        c->request.range.group_id = c->table_id;
        proto_checksum_readdress(&c->request.range.base);
        store_range_request(node.store, p->token, &c->request.range);
        break;
    case ROUTE_INDEX:
        c->request.index.group_id = c->table_id;
        c->request.index.request_id = id;
        store_index_request(node.store, p->token, &c->request.index);
        break;
    case ROUTE_TXN:
        c->request.txn.group_id = c->table_id;
        store_txn_request(node.store, p->token, &c->request.txn);
        break;
    case ROUTE_GLOBAL:
        TC_ASSERT(!"only replicators send such requests");
        break;
    }
}

static struct route_call *take_pending(uint64_t token) {
    struct tc_list *n = node.pending.next;
    while (n != &node.pending && TC_CONTAINER(n, struct pending, link)->token != token)
        n = n->next;
    TC_ASSERT(n != &node.pending);
    struct pending *p = TC_CONTAINER(n, struct pending, link);
    struct route_call *c = p->call;
    tc_list_remove(n);
    free(p);
    return c;
}

static void take_reply(const struct store_effect *e) {
    static const ProtobufCMessageDescriptor *const types[] = {
        [ROUTE_ITEM] = &tercet__pb__item_reply__descriptor,
        [ROUTE_RANGE] = &tercet__pb__range_reply__descriptor,
        [ROUTE_INDEX] = &tercet__pb__index_reply__descriptor,
        [ROUTE_TXN] = &tercet__pb__txn_reply__descriptor,
    };
    static const Tercet__Pb__Partition whole = TERCET__PB__PARTITION__INIT;
    struct route_call *c = take_pending(e->token);
    bool transient = e->err == TC_ENOTLEADER || e->err == TC_EUNAVAILABLE || e->err == TC_EBUSY ||
                     e->err == TC_ECONFLICT || e->err == TC_ESTALE;
    if (transient && c->attempts++ < RETRIES_MAX) {
        enqueue_call(c, STEP_NS);
        return;
    }
    TC_ASSERT(e->payload.len <= RPC_PAYLOAD_BYTES_MAX);
    ProtobufCMessage *reply = proto_unpack(types[c->kind], NULL, e->payload.len, e->payload.data);
    TC_ASSERT(reply != NULL);
    if (e->err == TC_OK && c->kind == ROUTE_ITEM && c->table_id == SYSTEM_TABLE_ID &&
        c->request.item.op == TERCET__PB__ITEM_OP__ITEM_PUT)
        catalog_observe(proto_slice(c->request.item.item));
    if (e->err == TC_OK && c->copy)
        c->copy(c, reply);
    c->done(c, e->err, reply, &whole);
    protobuf_c_message_free_unpacked(reply, NULL);
}

static void forwarded_done(struct route_call *c, tc_err err, const ProtobufCMessage *reply,
                           const Tercet__Pb__Partition *partition) {
    struct forwarded *f = c->user;
    (void)partition;
    if (c->kind == ROUTE_TXN) {
        store_txn_done(node.store, f->token, err, (const Tercet__Pb__TxnReply *)reply);
    } else {
        tc_err errs[STORE_INDEX_ROWS_MAX] = {TC_OK};
        TC_ASSERT(err == TC_OK); /* an index accepts every row that its table derives */
        store_index_done(node.store, f->token, errs, c->request.index.n_rows);
    }
    protobuf_c_message_free_unpacked(f->request, NULL);
    free(f);
}

static void forward_request(const struct store_effect *e) {
    bool txn = e->type == STORE_TXN;
    struct forwarded *f = calloc(1, sizeof *f);
    TC_ASSERT(f != NULL);
    f->token = e->token;
    f->request = proto_unpack(txn ? &tercet__pb__txn_request__descriptor
                                  : &tercet__pb__index_request__descriptor,
                              NULL, e->payload.len, e->payload.data);
    TC_ASSERT(f->request != NULL);
    f->call = (struct route_call){.kind = txn ? ROUTE_TXN : ROUTE_INDEX,
                                  .table_id = e->table_id,
                                  .done = forwarded_done,
                                  .user = f};
    memcpy(&f->call.request, f->request, f->request->descriptor->sizeof_message);
    node_call(&f->call, 0);
}

/* ---- the store's rounds; each part returns whether it did anything */

static bool send_due(void) {
    bool any = false;
    for (struct tc_list *n = node.pending.next; n != &node.pending; n = n->next) {
        struct pending *p = TC_CONTAINER(n, struct pending, link);
        if (p->token != 0 || p->due_ns > node.clock.now_ns)
            continue;
        p->token = ++node.last_id;
        send_to_store(p);
        any = true;
    }
    return any;
}

static bool run_disk(void) {
    store_end_round(node.store);
    struct store_batch *b = store_batch_take(node.store);
    bool any = b != NULL;
    if (b != NULL) {
        tc_err err = store_batch_done(node.store, b, store_batch_write(b));
        TC_ASSERT(err == TC_OK);
    }
    for (struct store_job *j; (j = store_save_take(node.store)) != NULL;
         store_job_done(node.store, j))
        store_job_run(j);
    for (struct store_job *j; (j = store_job_take(node.store)) != NULL; any = true) {
        store_job_run(j);
        store_job_done(node.store, j);
    }
    return any;
}

static bool run_effects(void) {
    bool any = false;
    store_end_round(node.store);
    for (struct store_effect *e; (e = store_effect_next(node.store)) != NULL; any = true) {
        if (e->type == STORE_REPLY)
            take_reply(e);
        else if (e->type == STORE_INDEX || e->type == STORE_TXN)
            forward_request(e);
        else if (e->type == STORE_CALL)
            store_call_done(node.store, e->token, TC_EUNAVAILABLE, TC_SLICE_EMPTY);
        store_effect_free(e);
    }
    return any;
}

static void run_until(uint64_t end_ns) {
    for (int steps = 0; node.clock.now_ns < end_ns || !tc_list_empty(&node.pending); steps++) {
        bool sent = send_due(), wrote = run_disk(), replied = run_effects();
        TC_ASSERT(steps < STEPS_MAX && !store_failed(node.store));
        if (sent || wrote || replied)
            continue;
        node.clock.now_ns += STEP_NS;
        store_tick(node.store);
    }
}

void node_run(void) {
    run_until(0);
}

void node_settle(void) {
    run_until(node.clock.now_ns + SETTLE_NS);
}

/* ---- setup */

void node_create_group(uint64_t table_id, struct tc_slice schema) {
    Tercet__Pb__Member member = TERCET__PB__MEMBER__INIT, *members = &member;
    Tercet__Pb__Partition p = TERCET__PB__PARTITION__INIT;
    Tercet__Pb__CreateReplicaRequest request = TERCET__PB__CREATE_REPLICA_REQUEST__INIT;
    member.replica_id = request.replica_id = 1;
    member.addr = member.node = address;
    member.zone = zone;
    member.store_uuid = (ProtobufCBinaryData){sizeof node.uuid, node.uuid};
    p.group_id = p.table_id = table_id;
    p.epoch = 1;
    p.members = &members;
    p.n_members = 1;
    p.schema = proto_bytes(schema);
    request.partition = &p;
    tc_err err = store_create_replica(node.store, &request);
    TC_ASSERT(err == TC_OK);
}

static void set_directory(void) {
    struct tc_buf packed = {0};
    store_node_info(node.store, 0, &packed);
    Tercet__Pb__NodeInfoReply *info =
        tercet__pb__node_info_reply__unpack(NULL, packed.len, packed.data);
    TC_ASSERT(info != NULL);
    memcpy(node.uuid, info->store_uuid.data, sizeof node.uuid);
    tercet__pb__node_info_reply__free_unpacked(info, NULL);
    tc_buf_deinit(&packed);

    Tercet__Pb__DirectoryNode self = TERCET__PB__DIRECTORY_NODE__INIT, *nodes = &self;
    Tercet__Pb__Directory d = TERCET__PB__DIRECTORY__INIT;
    self.node = self.addr = address;
    self.zone = zone;
    self.store_uuid = (ProtobufCBinaryData){sizeof node.uuid, node.uuid};
    d.version = 1;
    d.format_level = FORMAT_LEVEL_NEWEST;
    d.nodes = &nodes;
    d.n_nodes = 1;
    tc_err err = store_set_directory(node.store, &d);
    TC_ASSERT(err == TC_OK);
}

static uint64_t next_random(void *user) {
    return tc_prng_u64(user);
}

void node_open(void) {
    memset(&node, 0, sizeof node);
    tc_list_init(&node.pending);
    sim_clock_init(&node.clock, STEP_NS, WALL_NS);
    node.fs = sim_fs_new(1);
    node.prng = tc_prng(1);
    node.env = (struct store_env){.fs = sim_fs_fs(node.fs),
                                  .clock = &node.clock.clock,
                                  .random = next_random,
                                  .user = &node.prng};
    struct store_options o = store_options_default();
    o.node = o.addr = address;
    o.zone = zone;
    o.segment_bytes = 4 << 20;
    o.read_units = o.write_units = 0;
    o.archive_required = false;
    tc_err err = tc_fs_mkdir(node.env.fs, "d");
    if (err == TC_OK)
        err = store_open(&node.env, "d", &o, NULL, &node.store);
    TC_ASSERT(err == TC_OK);
    set_directory();
    node_create_group(SYSTEM_TABLE_ID, TC_SLICE_EMPTY);
}

void node_close(void) {
    store_close(node.store);
    sim_fs_free(node.fs);
}
