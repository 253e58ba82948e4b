#include "store_rig.h"

#include "core/item/item.h"
#include "core/key/key.h"
#include "proto/bytes.h"

#include <stdio.h>

static uint64_t random_bits(void *user) {
    return tc_prng_u64(&((struct rig *)user)->prng);
}

static struct store_options make_options(void) {
    struct store_options o = store_options_default();
    o.node = "storage-a";
    o.zone = "a";
    o.addr = "node:0";
    o.segment_bytes = WAL_SEGMENT;
    o.wal_max_bytes = 16 * (uint64_t)WAL_SEGMENT;
    o.archive_required = false;
    return o;
}

void rig_init(struct rig *r) {
    *r = (struct rig){.disk = sim_fs_new(5), .prng = tc_prng(99)};
    sim_clock_init(&r->clock, 1000000000, 1700000000000000000u);
    r->env = (struct store_env){
        .fs = sim_fs_fs(r->disk), .clock = &r->clock.clock, .random = random_bits, .user = r};
    OK(tc_fs_mkdir(r->env.fs, "d"));
}

void rig_open(struct rig *r) {
    struct store_options o = make_options();
    struct tc_buf diag = {0};
    tc_err err = store_open(&r->env, "d", &o, &diag, &r->store);
    if (err != TC_OK)
        fail_msg("%s: %.*s", tc_err_name(err), (int)diag.len, (const char *)diag.data);
    tc_buf_deinit(&diag);
}

void rig_deinit(struct rig *r) {
    store_close(r->store);
    tc_buf_deinit(&r->reply);
    sim_fs_free(r->disk);
}

static void rig_step(struct rig *r) {
    struct store_effect *e;
    r->clock.now_ns += 1000000;
    store_tick(r->store);
    store_end_round(r->store);
    for (struct store_batch *b = store_batch_take(r->store); b; b = store_batch_take(r->store))
        OK(store_batch_done(r->store, b, store_batch_write(b)));
    for (struct store_job *j; (j = store_save_take(r->store)) != NULL; store_job_done(r->store, j))
        store_job_run(j);
    for (struct store_job *j = store_job_take(r->store); j; j = store_job_take(r->store)) {
        store_job_run(j);
        store_job_done(r->store, j);
    }
    while ((e = store_effect_next(r->store)) != NULL) {
        if (e->type == STORE_REPLY) {
            tc_buf_clear(&r->reply);
            tc_buf_append_slice(&r->reply, tc_buf_slice(&e->payload));
            r->reply_err = e->err;
            r->replied = true;
        }
        store_effect_free(e);
    }
}

void rig_run(struct rig *r, uint64_t ms) {
    while (ms-- > 0)
        rig_step(r);
}

static tc_err run_request(struct rig *r, const Tercet__Pb__ItemRequest *req) {
    r->replied = false;
    store_item_request_take(r->store, 1, (Tercet__Pb__ItemRequest *)proto_dup(&req->base));
    for (int i = 0; i < 1000 && !r->replied; i++)
        rig_step(r);
    assert_true(r->replied);
    return r->reply_err;
}

void rig_make_key(struct tc_buf *out, int i) {
    char text[16];
    struct tc_buf v = {0};
    int len = snprintf(text, sizeof text, "key-%d", i);
    item_put_string(&v, tc_slice(text, (size_t)len));
    key_append_hash(out, item_value_at(tc_buf_slice(&v)));
    tc_buf_deinit(&v);
}

/* Every tenth value is long enough to span several pages. */
void rig_make_item(struct tc_buf *out, int i) {
    struct tc_buf v = {0}, text = {0};
    size_t len = i % 10 == 9 ? 30000 : 100;
    for (size_t k = 0; k < len; k++)
        tc_buf_append_u8(&text, (uint8_t)('a' + i % 26));
    item_put_string(&v, tc_buf_slice(&text));
    struct item_builder b = {0};
    item_builder_add(&b, tc_slice_str("a"), tc_buf_slice(&v));
    OK(item_builder_finish(&b, out));
    item_builder_deinit(&b);
    tc_buf_deinit(&v);
    tc_buf_deinit(&text);
}

void rig_put_item(struct rig *r, int i) {
    struct tc_buf key = {0}, item = {0};
    uint8_t id[16] = {(uint8_t)i, 1};
    rig_make_key(&key, i);
    rig_make_item(&item, i);
    Tercet__Pb__ItemRequest req = TERCET__PB__ITEM_REQUEST__INIT;
    req.group_id = GID;
    req.op = TERCET__PB__ITEM_OP__ITEM_PUT;
    req.key = (ProtobufCBinaryData){.len = key.len, .data = key.data};
    req.item = (ProtobufCBinaryData){.len = item.len, .data = item.data};
    req.request_id = (ProtobufCBinaryData){.len = sizeof id, .data = id};
    tc_err err = run_request(r, &req);
    for (int tries = 0; tries < 50 && err != TC_OK; tries++) {
        rig_run(r, 100);
        err = run_request(r, &req);
    }
    OK(err);
    tc_buf_deinit(&key);
    tc_buf_deinit(&item);
}

void rig_check_item(struct rig *r, int i) {
    struct tc_buf key = {0}, item = {0};
    rig_make_key(&key, i);
    rig_make_item(&item, i);
    Tercet__Pb__ItemRequest req = TERCET__PB__ITEM_REQUEST__INIT;
    req.group_id = GID;
    req.op = TERCET__PB__ITEM_OP__ITEM_GET;
    req.consistent = true;
    req.key = (ProtobufCBinaryData){.len = key.len, .data = key.data};
    OK(run_request(r, &req));
    Tercet__Pb__ItemReply *reply =
        tercet__pb__item_reply__unpack(NULL, r->reply.len, r->reply.data);
    assert_non_null(reply);
    assert_true(reply->found);
    assert_true(
        tc_slice_eq(tc_slice(reply->new_item.data, reply->new_item.len), tc_buf_slice(&item)));
    tercet__pb__item_reply__free_unpacked(reply, NULL);
    tc_buf_deinit(&key);
    tc_buf_deinit(&item);
}

/* Create a group with a single member, which elects itself. */
void rig_create_group(struct rig *r) {
    struct tc_buf info = {0};
    char table[] = "things", node[] = "storage-a", zone[] = "a", addr[] = "node:0";
    store_node_info(r->store, 0, &info);
    Tercet__Pb__NodeInfoReply *me = tercet__pb__node_info_reply__unpack(NULL, info.len, info.data);
    Tercet__Pb__Member member = TERCET__PB__MEMBER__INIT, *members[1] = {&member};
    Tercet__Pb__Partition p = TERCET__PB__PARTITION__INIT;
    Tercet__Pb__CreateReplicaRequest req = TERCET__PB__CREATE_REPLICA_REQUEST__INIT;
    assert_non_null(me);
    member.replica_id = req.replica_id = 1;
    member.node = node;
    member.zone = zone;
    member.addr = addr;
    member.store_uuid = me->store_uuid;
    p.group_id = GID;
    p.table_id = 5;
    p.epoch = 1;
    p.members = members;
    p.n_members = 1;
    req.partition = &p;
    req.table_name = table;
    OK(store_create_replica(r->store, &req));
    tercet__pb__node_info_reply__free_unpacked(me, NULL);
    tc_buf_deinit(&info);
}
