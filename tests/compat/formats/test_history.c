/* The files `events`, `history` and `peers` of a store. */
#include "golden.h"

#include "engine/store/rollback/peer_history.h"
#include "engine/store/rollback/rollback.h"
#include "engine/store/runtime/file.h"
#include "engine/store/store_events.h"
#include "env/sim/sim.h"
#include "proto/health.pb-c.h"

enum {
    GID = 7,
    WAL_SEGMENT = 4 << 20,
};

static const struct history peer = {
    .store = {9}, .boot = 4, .run_count = 2, .runs = {{11, 0, 500}, {12, 510, 70000}}};

static uint64_t random_bits(void *user) {
    return tc_prng_u64(user);
}

static void install_golden_file(struct tc_fs *fs, const char *path, const char *golden) {
    struct tc_buf bytes = {0};
    struct tc_file *f = NULL;
    golden_read(golden, &bytes);
    OK(tc_fs_open(fs, path, TC_FS_CREATE, &f));
    OK(tc_file_write_at(f, 0, bytes.data, bytes.len));
    tc_file_close(f);
    tc_buf_deinit(&bytes);
}

static void check_saved_file(struct tc_fs *fs, const char *name, const char *golden) {
    struct tc_buf content = {0};
    golden_read(golden, &content);
    OK(store__file_save(fs, "d", name, tc_buf_slice(&content)));
    tc_buf_deinit(&content);
}

static void check_store(struct store *s) {
    const struct history *own = store__rollback_history(s);
    assert_true(own->era == 2 && own->diverged == 1 && own->resolved == 1);
    assert_int_equal(store__find(s, GID)->fence, FENCE_ROLLED_BACK);

    struct history h;
    struct tc_reader r = tc_reader(proto_slice(store__peer_history_pack(s, peer.store)));
    (void)tc_reader_u8(&r);
    assert_true(store__history_decode(&r, &h) && h.era == own->era);
    assert_true(store__history_decode(&r, &h) && h.boot == peer.boot);
    assert_int_equal(store__history_compare(&h, &peer), HISTORY_EQUAL);
}

static void test_history_and_peers(void **state) {
    (void)state;
    struct tc_buf bytes = {0};
    tc_buf_append_u8(&bytes, 1);
    store__history_encode(&peer, &bytes);
    golden_same("store/store-peers-v1", tc_buf_slice(&bytes));
    tc_buf_deinit(&bytes);

    struct sim_fs *disk = sim_fs_new(5);
    struct tc_prng prng = tc_prng(1);
    struct sim_clock clock;
    sim_clock_init(&clock, 1000000000, 1700000000000000000u);
    struct store_env env = {
        .fs = sim_fs_fs(disk), .clock = &clock.clock, .random = random_bits, .user = &prng};
    struct store_options o = store_options_default();
    struct store *s = NULL;
    o.segment_bytes = WAL_SEGMENT;
    OK(tc_fs_mkdir(env.fs, "d"));
    OK(tc_fs_mkdir(env.fs, "d/wal"));
    install_golden_file(env.fs, "d/store", "store/store-identity-v1");
    install_golden_file(env.fs, "d/replica-0000000000000007.desc", "store/replica-descriptor-v1");
    check_saved_file(env.fs, "history", "store/store-history-v1");
    check_saved_file(env.fs, "peers", "store/store-peers-v1");
    OK(store_open(&env, "d", &o, /* diag= */ NULL, &s));
    check_store(s);
    store_close(s);
    sim_fs_free(disk);
}

static void test_events(void **state) {
    (void)state;
    struct sim_fs *disk = sim_fs_new(5);
    struct tc_buf bytes = {0};
    OK(tc_fs_mkdir(sim_fs_fs(disk), "d"));
    check_saved_file(sim_fs_fs(disk), "events", "store/store-events-v1");
    OK(store_load_events(sim_fs_fs(disk), "d", &bytes));
    Tercet__Pb__EventBatch *batch = tercet__pb__event_batch__unpack(NULL, bytes.len, bytes.data);
    assert_int_equal(batch->n_events, 1);
    assert_int_equal(batch->events[0]->time_ms, 1700000000000);
    assert_string_equal(batch->events[0]->kind, "restart");
    assert_string_equal(batch->events[0]->node, "storage-a");
    assert_string_equal(batch->events[0]->text, "The daemon started.");
    tercet__pb__event_batch__free_unpacked(batch, NULL);
    tc_buf_deinit(&bytes);
    sim_fs_free(disk);
}

int history_formats(void) {
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_history_and_peers),
                                       cmocka_unit_test(test_events)};
    return cmocka_run_group_tests_name("history", tests, NULL, NULL);
}
