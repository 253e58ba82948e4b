/* The store's key ring: its creation, its two copies, wrong keys, migration and rotation. */
#include "../../mutant_rule.h"
#include "cluster.h"

#include "crypto/root.h"
#include "engine/store/runtime/file.h"
#include "engine/store/store_encryption.h"
#include "engine/store/store_private.h"
#include "sim/kit/search.h"

#define OK(expr) assert_int_equal((expr), TC_OK)
#define SECRET   "a planted value"
#define TABLE    "things"

static struct cluster c;
static Tercet__Pb__EncryptionTarget target;
static struct crypto_random_seeded salts;
static struct crypto_root *inner; /* the key behind `service` */
static bool is_service_down;
static uint64_t directory_version;

/* ---- the fixture */

static tc_err service_wrap(const struct crypto_root_key *k, struct crypto_random *random,
                           const struct crypto_key *key, struct tc_buf *out, struct tc_buf *why) {
    k = inner->keys[0];
    return is_service_down ? TC_EUNAVAILABLE : k->wrap(k, random, key, out, why);
}

static tc_err service_unwrap(const struct crypto_root_key *k, struct tc_slice wrapped,
                             struct crypto_key *ret_key, struct tc_buf *why) {
    k = inner->keys[0];
    return is_service_down ? TC_EUNAVAILABLE : k->unwrap(k, wrapped, ret_key, why);
}

static struct crypto_root_key service_key = {
    .name = "test:service", .wrap = service_wrap, .unwrap = service_unwrap};
static const struct crypto_root service = {.keys = {&service_key}, .count = 1};

static void restart_with(int n, const struct crypto_root *root) {
    if (c.nodes[n].store)
        cluster_stop(&c, n, /* power_loss= */ true);
    c.nodes[n].env.root_key = root;
    c.nodes[n].env.key_random = &salts.random;
    cluster_start(&c, n);
}

/* Start a cluster that has one item. With generation 0, it has root keys but does not encrypt. */
static void begin(uint64_t seed, uint32_t generation) {
    struct store_options o = store_options_default();
    o.segment_bytes = 4 << 20;
    o.wal_max_bytes = 16 * o.segment_bytes;
    o.dead_ms = 0;
    inner = crypto_root_seeded(1);
    is_service_down = false;
    (void)crypto_random_seeded(&salts, seed);
    tercet__pb__encryption_target__init(&target);
    target.generation = generation;
    cluster_init(&c, seed, &o);
    c.format_level = 3;
    c.encryption = generation ? &target : NULL;
    for (int n = 0; n < ALL_NODES; n++)
        restart_with(n, &service);
    cluster_create_group(&c);
    cluster_put(&c, 1, SECRET);
}

static void end(void) {
    cluster_deinit(&c);
    crypto_root_free(inner);
}

static void publish(uint32_t generation) {
    target.generation = generation;
    c.encryption = &target;
    cluster_report_directory(&c, ++directory_version);
}

static struct store_encryption state_of(int n) {
    return store_encryption(c.nodes[n].store);
}

static void await_generation(int n) {
    for (int ms = 0; ms < 30000 && state_of(n).oldest_generation < target.generation; ms++)
        cluster_run(&c, 1);
    assert_int_equal(state_of(n).oldest_generation, target.generation);
}

static bool has_plain(int n) {
    char path[TC_FS_PATH_MAX];
    struct tc_fs *fs = c.nodes[n].env.fs;
    return sim_search(fs, "d", SECRET, path) || sim_search(fs, "d", TABLE, path);
}

/* Open and close the store of a stopped node. */
static tc_err try_open(int n, const struct crypto_root *root) {
    struct store_env env = c.nodes[n].env;
    struct store *s = NULL;
    env.root_key = root;
    tc_err err = store_open(&env, "d", &c.options, /* diag= */ NULL, &s);
    store_close(s);
    return err;
}

static void assert_item_survives(void) {
    for (int n = 0; n < NODES; n++)
        restart_with(n, c.nodes[n].env.root_key);
    cluster_wait_leader(&c);
    assert_string_equal(cluster_get(&c, 1), SECRET);
    cluster_assert_equal(&c);
    for (int n = 0; n < NODES; n++)
        assert_int_equal(store_counters(c.nodes[n].store)->damage_found, 0);
}

/* ---- opening */

static void a_root_key_alone_changes_no_format(void **state) {
    (void)state;
    begin(1, 0);
    cluster_report_directory(&c, ++directory_version);
    cluster_run(&c, 2000);
    assert_true(state_of(0).generation == 0 && has_plain(0));
    cluster_stop(&c, 0, /* power_loss= */ false);
    OK(try_open(0, NULL));
    end();
}

static void a_wrong_key_changes_no_file(void **state) {
    (void)state;
    begin(2, 1);
    assert_false(has_plain(0));
    cluster_stop(&c, 0, /* power_loss= */ true);
    const uint64_t writes = sim_fs_counters(c.nodes[0].fs)->writes;
    assert_int_equal(try_open(0, NULL), TC_EKEY);
    assert_int_equal(try_open(0, crypto_root_development()), TC_EKEY);
    is_service_down = true;
    assert_int_equal(try_open(0, &service), TC_EBUSY);
    is_service_down = false;
    assert_int_equal(sim_fs_counters(c.nodes[0].fs)->writes, writes);
    assert_item_survives();
    assert_int_equal(store_disk(c.nodes[0].store).errors, 0);
    end();
}

static void either_copy_of_the_ring_repairs_the_other(void **state) {
    (void)state;
    static const char *const copies[] = {"d/keys", "d/keys.copy"};
    begin(3, 1);
    struct node *n = &c.nodes[0];
    cluster_stop(&c, 0, /* power_loss= */ true);
    for (int i = 0; i < 4; i++) {
        OK(i < 2 ? sim_fs_flip(n->fs, copies[i], 40, 1) : tc_fs_unlink(n->env.fs, copies[i % 2]));
        OK(try_open(0, &service));
    }
    for (int i = 0; i < 2; i++)
        OK(sim_fs_flip(n->fs, copies[i], 40, 1));
    assert_int_equal(try_open(0, &service), TC_ECORRUPT);
    for (int i = 0; i < 2; i++)
        OK(tc_fs_unlink(n->env.fs, copies[i]));
    assert_int_equal(try_open(0, &service), TC_EKEY);
    end();
}

static void a_stale_or_foreign_ring_never_replaces_the_good_copy(void **state) {
    (void)state;
    struct tc_buf stale = {0}, foreign = {0};
    begin(10, 1);
    struct tc_fs *fs = c.nodes[0].env.fs;
    OK(store__file_load(fs, "d", "keys", &stale));
    publish(2);
    await_generation(0);
    OK(store__file_load(c.nodes[1].env.fs, "d", "keys", &foreign));
    cluster_stop(&c, 0, /* power_loss= */ true);
    OK(store__file_save(fs, "d", "keys", tc_buf_slice(&stale)));
    OK(try_open(0, &service));
    OK(store__file_save(fs, "d", "keys", tc_buf_slice(&foreign)));
    assert_int_equal(try_open(0, &service), TC_EKEY);
    OK(tc_fs_unlink(fs, "d/keys"));
    assert_item_survives();
    tc_buf_deinit(&stale);
    tc_buf_deinit(&foreign);
    end();
}

static void a_new_root_key_wraps_both_copies(void **state) {
    (void)state;
    begin(4, 1);
    struct crypto_root *next = crypto_root_seeded(2);
    const struct crypto_root both = {.keys = {next->keys[0], &service_key}, .count = 2};
    restart_with(0, &both);
    cluster_run(&c, 1000);
    cluster_stop(&c, 0, /* power_loss= */ true);
    assert_int_equal(try_open(0, &service), TC_EKEY);
    OK(tc_fs_unlink(c.nodes[0].env.fs, "d/keys"));
    OK(try_open(0, next));
    end();
    crypto_root_free(next);
}

/* ---- stores without a ring */

static tc_err create_on_spare(void) {
    Tercet__Pb__CreateReplicaRequest req = *store__find(c.nodes[0].store, GID)->desc;
    Tercet__Pb__Partition p = *req.partition;
    Tercet__Pb__Member member = *p.members[0], *members[] = {&member};
    member.store_uuid.data = c.nodes[SPARE].uuid;
    p.group_id = GID + 1;
    p.members = members;
    p.n_members = 1;
    req.partition = &p;
    req.encryption = &target;
    return store_create_replica(c.nodes[SPARE].store, &req);
}

static void a_store_without_a_key_takes_no_data(void **state) {
    (void)state;
    begin(5, 1);
    restart_with(SPARE, NULL);
    assert_int_equal(create_on_spare(), TC_EKEY);
    assert_false(has_plain(SPARE));
    publish(1);
    assert_true(store_failed_for_key(c.nodes[SPARE].store));
    cluster_stop(&c, SPARE, /* power_loss= */ true);
    assert_int_equal(try_open(SPARE, NULL), TC_EKEY);
    restart_with(SPARE, &service);
    OK(create_on_spare());
    assert_false(has_plain(SPARE));
    end();
}

static void a_development_cluster_needs_no_key(void **state) {
    (void)state;
    begin(6, 3);
    target.development = true;
    restart_with(SPARE, NULL);
    OK(create_on_spare());
    restart_with(SPARE, NULL);
    assert_true(state_of(SPARE).generation == 3 && !has_plain(SPARE));
    end();
}

static void changes_wait_for_the_key_service(void **state) {
    (void)state;
    begin(7, 1);
    is_service_down = true;
    assert_int_equal(create_on_spare(), TC_EUNAVAILABLE);
    publish(2);
    cluster_run(&c, 5000);
    cluster_put(&c, 2, SECRET);
    assert_true(state_of(0).generation == 1 && state_of(0).is_failing);
    is_service_down = false;
    await_generation(0);
    assert_false(state_of(0).is_failing);
    OK(create_on_spare());
    end();
}

/* ---- migration and rotation */

static void an_idle_cluster_migrates_and_rotates(void **state) {
    (void)state;
    begin(8, 0);
    cluster_create_group_as(&c, GID + 1);
    for (int n = 0; n < NODES; n++)
        OK(store_delete_replica(c.nodes[n].store, GID + 1));
    OK(store__file_save(c.nodes[0].env.fs, "d", "replica-0000000000000063.desc.new",
                        TC_SLICE_LIT(TABLE)));
    for (uint32_t generation = 1; generation <= 3; generation += 2) {
        publish(generation);
        for (int n = 0; n < ALL_NODES; n++) {
            await_generation(n);
            assert_false(has_plain(n));
        }
        assert_item_survives();
    }
    end();
}

static void plain_files_are_rejected_after_a_migration(void **state) {
    (void)state;
    const char *descriptor = "replica-0000000000000007.desc";
    const char *tree_path = "d/replica-0000000000000007.tree";
    struct tc_buf plain = {0}, encrypted = {0};
    struct lsm *tree = NULL;
    begin(12, 0);
    struct tc_fs *fs = c.nodes[0].env.fs;
    OK(store__file_load(fs, "d", descriptor, &plain));
    publish(1);
    await_generation(0);
    cluster_stop(&c, 0, /* power_loss= */ true);
    OK(store__file_load(fs, "d", descriptor, &encrypted));
    OK(store__file_save(fs, "d", descriptor, tc_buf_slice(&plain)));
    assert_int_equal(try_open(0, &service), TC_EKEY);
    OK(store__file_save(fs, "d", descriptor, tc_buf_slice(&encrypted)));
    OK(lsm_remove(fs, tree_path));
    OK(lsm_open(fs, tree_path, &(struct btree_opts){.group_id = GID, .create = true}, &tree));
    lsm_close(tree);
    assert_int_equal(try_open(0, &service), TC_EKEY);
    OK(lsm_remove(fs, tree_path)); /* as the runbook advises */
    cluster_start(&c, 0);
    cluster_run(&c, 10000);
    cluster_assert_equal(&c);
    tc_buf_deinit(&plain);
    tc_buf_deinit(&encrypted);
    end();
}

static void copies_leave_room_for_clients_on_a_slow_disk(void **state) {
    (void)state;
    static char value[50000];
    memset(value, 'x', sizeof value - 1);
    begin(11, 1);
    for (int i = 0; i < 40; i++)
        cluster_put(&c, 2, value);
    const struct store *s = c.nodes[0].store;
    c.nodes[0].disk_ms = 700;
    publish(2);
    for (int ms = 0; ms < 5000; ms++) {
        cluster_run(&c, 1);
        assert_true(wal_space(s->wal).queued_bytes < s->runtime.queue_max_bytes);
    }
    await_generation(0);
    end();
}

/* Run node 0 alone, with a disk that may fail at any point. */
static void run_until_done_or_crashed(void) {
    struct store *s = c.nodes[0].store;
    for (int i = 0;
         !sim_fs_is_down(c.nodes[0].fs) && state_of(0).oldest_generation < target.generation; i++) {
        assert_true(i < 1000);
        c.clock.now_ns += 50 * STORE_MS_NS;
        store_tick(s);
        store_end_round(s);
        struct store_batch *b = store_batch_take(s);
        if (b)
            TC_IGNORE(store_batch_done(s, b, store_batch_write(b))); /* the disk is then down */
        for (struct store_job *j; (j = store_save_take(s)) || (j = store_job_take(s));
             store_job_done(s, j))
            store_job_run(j);
    }
}

static void a_crash_at_any_step_loses_nothing(void **state) {
    (void)state;
    for (uint32_t from = 0; from <= 1; from++) {
        bool crashed = true;
        for (uint64_t step = 0; crashed; step++) {
            begin(step, from);
            publish(from + 1);
            sim_fs_crash_after(c.nodes[0].fs, step);
            run_until_done_or_crashed();
            crashed = sim_fs_is_down(c.nodes[0].fs);
            restart_with(0, &service);
            await_generation(0);
            assert_true(from > 0 || !has_plain(0));
            assert_item_survives();
            end();
        }
    }
}

/* The log holds enough entries to finish last. */
static bool the_store_opens_once_a_key_is_dropped(void) {
    static char large[300000];
    memset(large, 'x', sizeof large - 1);
    begin(9, 1);
    for (int i = 0; i < 90; i++)
        cluster_put(&c, 2, large);
    publish(2);
    await_generation(0);
    cluster_stop(&c, 0, /* power_loss= */ true);
    tc_err err = try_open(0, &service);
    end();
    return err == TC_OK;
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_root_key_alone_changes_no_format),
        cmocka_unit_test(a_wrong_key_changes_no_file),
        cmocka_unit_test(either_copy_of_the_ring_repairs_the_other),
        cmocka_unit_test(a_stale_or_foreign_ring_never_replaces_the_good_copy),
        cmocka_unit_test(a_new_root_key_wraps_both_copies),
        cmocka_unit_test(a_store_without_a_key_takes_no_data),
        cmocka_unit_test(a_development_cluster_needs_no_key),
        cmocka_unit_test(changes_wait_for_the_key_service),
        cmocka_unit_test(an_idle_cluster_migrates_and_rotates),
        cmocka_unit_test(plain_files_are_rejected_after_a_migration),
        cmocka_unit_test(copies_leave_room_for_clients_on_a_slow_disk),
        cmocka_unit_test(a_crash_at_any_step_loses_nothing),
        MUTANT_RULE("drop-key-before-log", the_store_opens_once_a_key_is_dropped),
        MUTANT_RULE("rekey-skips-descriptors", the_store_opens_once_a_key_is_dropped),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
