/* How one store learns the addresses of stores, and detects copies of its own data directory. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "base/prng.h"
#include "engine/addrbook/exchange.h"
#include "engine/store/store.h"
#include "env/sim/sim.h"
#include "proto/bytes.h"

#include <stdio.h>
#include <string.h>

#define OK(expr) assert_int_equal((expr), TC_OK)

enum {
    GID = 7,
    RUN_MS_MAX = 5000,
};

struct rig {
    struct sim_fs *disk;
    struct sim_clock clock;
    struct tc_prng prng;
    struct store_env env;
    struct store *store;
    uint8_t uuid[STORE_UUID_BYTES];
    uint64_t notices;
};

static const char *const seeds[] = {"memds:1"};

static uint64_t random_bits(void *user) {
    return tc_prng_u64(&((struct rig *)user)->prng);
}

static void count_notice(void *user, const char *text) {
    assert_non_null(strstr(text, "a copy of the"));
    ((struct rig *)user)->notices++;
}

static void open_store(struct rig *r, const char *addr) {
    struct store_options o = store_options_default();
    struct tc_buf info = {0};
    o.addr = addr;
    o.seeds = seeds;
    o.seed_count = 1;
    o.segment_bytes = 4 << 20;
    o.wal_max_bytes = 64 << 20;
    OK(store_open(&r->env, "d", &o, NULL, &r->store));
    store_node_info(r->store, 0, &info);
    Tercet__Pb__NodeInfoReply *m = tercet__pb__node_info_reply__unpack(NULL, info.len, info.data);
    assert_true(m && m->store_uuid.len == sizeof r->uuid);
    memcpy(r->uuid, m->store_uuid.data, sizeof r->uuid);
    tercet__pb__node_info_reply__free_unpacked(m, NULL);
    tc_buf_deinit(&info);
}

static void rig_init(struct rig *r) {
    *r = (struct rig){.disk = sim_fs_new(3), .prng = tc_prng(11)};
    sim_clock_init(&r->clock, 1000000000, 1700000000000000000u);
    r->env = (struct store_env){.fs = sim_fs_fs(r->disk),
                                .clock = &r->clock.clock,
                                .random = random_bits,
                                .user = r,
                                .notice = count_notice};
    OK(tc_fs_mkdir(r->env.fs, "d"));
    open_store(r, "node:0");
}

static void reopen_at(struct rig *r, const char *addr) {
    store_close(r->store);
    open_store(r, addr);
}

static void rig_deinit(struct rig *r) {
    store_close(r->store);
    sim_fs_free(r->disk);
}

/* Run until the store calls `method` at `addr`, and return the call's token. All other calls fail
 * as unavailable. */
static uint64_t wait_for_call(struct rig *r, const char *method, const char *addr) {
    uint64_t token = 0;
    for (int ms = 0; ms < RUN_MS_MAX && token == 0; ms++) {
        struct store_effect *e;
        r->clock.now_ns += 1000000;
        store_tick(r->store);
        store_end_round(r->store);
        for (struct store_job *j; (j = store_save_take(r->store)) != NULL;
             store_job_done(r->store, j))
            store_job_run(j);
        for (struct store_batch *b = store_batch_take(r->store); b; b = store_batch_take(r->store))
            OK(store_batch_done(r->store, b, store_batch_write(b)));
        while ((e = store_effect_next(r->store)) != NULL) {
            bool call = e->type == STORE_CALL;
            if (call && strstr(e->method, method) && strcmp(e->addr, addr) == 0 && token == 0)
                token = e->token;
            else if (call)
                store_call_done(r->store, e->token, TC_EUNAVAILABLE, TC_SLICE_EMPTY);
            store_effect_free(e);
        }
    }
    assert_true(token != 0);
    return token;
}

static void complete_call(struct rig *r, uint64_t token, const ProtobufCMessage *m) {
    struct tc_buf packed = {0};
    proto_append(&packed, m);
    store_call_done(r->store, token, TC_OK, tc_buf_slice(&packed));
    tc_buf_deinit(&packed);
}

static void respond_with_info(struct rig *r, uint64_t token, const uint8_t *uuid,
                              uint64_t uptime_ms) {
    Tercet__Pb__NodeInfoReply info = TERCET__PB__NODE_INFO_REPLY__INIT;
    info.store_uuid = proto_bytes(tc_slice(uuid, STORE_UUID_BYTES));
    info.uptime_ms = uptime_ms;
    complete_call(r, token, &info.base);
}

static void respond_with_address(struct rig *r, uint64_t token, const uint8_t *uuid,
                                 const char *addr, uint64_t since, bool live) {
    Tercet__Pb__StoreAddress store = TERCET__PB__STORE_ADDRESS__INIT, *one = &store;
    Tercet__Pb__AddressBook book = TERCET__PB__ADDRESS_BOOK__INIT;
    store.store_uuid = proto_bytes(tc_slice(uuid, STORE_UUID_BYTES));
    store.addr = (char *)(uintptr_t)addr;
    store.since = since;
    store.live = live;
    book.stores = &one;
    book.n_stores = 1;
    complete_call(r, token, &book.base);
}

/* A store with the same UUID still runs at the previous address, so this data directory is a
 * copy. */
static void a_copied_store_stops(void **state) {
    (void)state;
    static struct rig r;
    rig_init(&r);
    reopen_at(&r, "node:5");
    respond_with_info(&r, wait_for_call(&r, "NodeInfo", "node:0"), r.uuid, 3600000);
    assert_true(store_failed(r.store));
    assert_int_equal(r.notices, 1);
    rig_deinit(&r);
}

static void a_moved_store_keeps_running(void **state) {
    (void)state;
    static struct rig r;
    static const uint8_t other[STORE_UUID_BYTES] = {9};
    rig_init(&r);
    reopen_at(&r, "node:5");
    respond_with_info(&r, wait_for_call(&r, "NodeInfo", "node:0"), other, 3600000);
    assert_false(store_failed(r.store));
    assert_int_equal(r.notices, 0);
    rig_deinit(&r);
}

/* The copy started later, so the original keeps running and notifies the operator. An alias of the
 * store's own address is not a copy. */
static void the_original_store_keeps_running(void **state) {
    (void)state;
    static struct rig r;
    rig_init(&r);
    r.clock.now_ns += UINT64_C(60000000000);
    respond_with_address(&r, wait_for_call(&r, "Addresses", "memds:1"), r.uuid, "node:8", 9,
                         /* live= */ true);
    respond_with_info(&r, wait_for_call(&r, "NodeInfo", "node:8"), r.uuid, 20);
    assert_false(store_failed(r.store));
    assert_int_equal(r.notices, 1);
    respond_with_address(&r, wait_for_call(&r, "Addresses", "memds:1"), r.uuid, "alias:0", 9,
                         /* live= */ true);
    uint64_t token = wait_for_call(&r, "NodeInfo", "alias:0");
    respond_with_info(&r, token, r.uuid, r.clock.now_ns / 1000000 - 1000);
    assert_false(store_failed(r.store));
    assert_int_equal(r.notices, 1);
    rig_deinit(&r);
}

static void create_group(struct rig *r, const uint8_t *other) {
    Tercet__Pb__Member members[2], *list[2] = {&members[0], &members[1]};
    Tercet__Pb__Partition p = TERCET__PB__PARTITION__INIT;
    Tercet__Pb__CreateReplicaRequest req = TERCET__PB__CREATE_REPLICA_REQUEST__INIT;
    char names[2][8] = {"one", "two"}, addrs[2][8] = {"node:0", "node:1"}, zones[2][2] = {"a", "b"};
    char table[] = "things";
    for (uint32_t i = 0; i < 2; i++) {
        tercet__pb__member__init(&members[i]);
        members[i].replica_id = i + 1;
        members[i].node = names[i];
        members[i].addr = addrs[i];
        members[i].zone = zones[i];
        members[i].store_uuid = proto_bytes(tc_slice(i ? other : r->uuid, STORE_UUID_BYTES));
    }
    p.group_id = GID;
    p.table_id = 5;
    p.epoch = 1;
    p.members = list;
    p.n_members = 2;
    req.partition = &p;
    req.replica_id = 1;
    req.table_name = table;
    OK(store_create_replica(r->store, &req));
}

static void assert_partition(struct rig *r, const char *own, const char *other, uint64_t moves) {
    struct tc_buf packed = {0}, wanted = {0};
    OK(store_get_partition(r->store, GID, &packed));
    Tercet__Pb__Partition *p = tercet__pb__partition__unpack(NULL, packed.len, packed.data);
    assert_non_null(p);
    assert_string_equal(p->members[0]->addr, own);
    assert_string_equal(p->members[1]->addr, other);
    if (moves > 0)
        tc_buf_append_u64be(&wanted, moves);
    assert_true(tc_slice_eq(proto_slice(p->moves), tc_buf_slice(&wanted)));
    tercet__pb__partition__free_unpacked(p, NULL);
    tc_buf_deinit(&packed);
    tc_buf_deinit(&wanted);
}

/* The partitions that the store reports to routers have the newest addresses, also after a
 * restart. */
static void partitions_follow_their_members(void **state) {
    (void)state;
    static struct rig r;
    static const uint8_t other[STORE_UUID_BYTES] = {9};
    rig_init(&r);
    create_group(&r, other);
    assert_partition(&r, "node:0", "node:1", 0);
    respond_with_address(&r, wait_for_call(&r, "Addresses", "memds:1"), other, "node:4", 6,
                         /* live= */ false);
    (void)wait_for_call(&r, "Addresses", "node:4");
    assert_partition(&r, "node:0", "node:4", 5);
    r.clock.now_ns += UINT64_C(2000000000);
    (void)wait_for_call(&r, "Addresses", "memds:1"); /* the address file is saved by then */
    reopen_at(&r, "node:3");
    assert_partition(&r, "node:3", "node:4", 6);
    rig_deinit(&r);
}

static void a_damaged_address_file_is_ignored(void **state) {
    (void)state;
    static struct rig r;
    struct tc_file *f = NULL;
    rig_init(&r);
    store_close(r.store);
    OK(tc_fs_open(r.env.fs, "d/addresses", TC_FS_CREATE, &f));
    OK(tc_file_write_at(f, 5, "nonsense", 8));
    tc_file_close(f);
    open_store(&r, "node:0");
    (void)wait_for_call(&r, "Addresses", "memds:1");
    rig_deinit(&r);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_copied_store_stops),
        cmocka_unit_test(a_moved_store_keeps_running),
        cmocka_unit_test(the_original_store_keeps_running),
        cmocka_unit_test(partitions_follow_their_members),
        cmocka_unit_test(a_damaged_address_file_is_ignored),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
