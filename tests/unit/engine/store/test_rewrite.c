/* Rewriting trees under a new key, and trees that do not decrypt. TERCET_GROUPS sets the number of
 * idle groups. */
#include "cluster.h"

#include "crypto/ring.h"
#include "crypto/root.h"
#include "engine/store/replica/descriptor.h"
#include "engine/store/replica/read.h"
#include "engine/store/snapshot/rewrite.h"
#include "engine/store/store_encryption.h"
#include "engine/wal/private.h"
#include "sim/kit/search.h"

#include <stdlib.h>

#define OK(call) assert_int_equal(call, TC_OK)
#define TREE     "d/replica-0000000000000007.tree"
#define DESC     "d/replica-0000000000000007.desc"
#define PLANTED  "planted-value"

enum {
    ITEMS = 100,
    VALUE_BYTES = 20000,
    PATIENCE_MS = 20000,
};

static struct cluster c;
static const struct tc_fs_ops *real_ops;
static const char *undeletable; /* a part of the paths that refuse_unlink refuses */
static Tercet__Pb__EncryptionTarget target;

static void put_item(int key) {
    static char value[VALUE_BYTES + 1];
    memset(value, 'a' + key % 26, VALUE_BYTES);
    memcpy(value, PLANTED, strlen(PLANTED));
    cluster_put(&c, key, value);
}

static void start_plain_cluster(int items) {
    struct store_options o = store_options_default();
    o.segment_bytes = 4 << 20;
    o.wal_max_bytes = 64 << 20;
    o.archive_required = false;
    o.runs_from_bytes = 512 << 10;
    o.checkpoint_ms = 100;
    o.rest_ms = 500;
    o.dead_ms = 0;
    cluster_init(&c, 5, &o);
    for (int n = 0; n < ALL_NODES; n++) {
        cluster_stop(&c, n, /* power_loss= */ false);
        c.nodes[n].env.root_key = crypto_root_development();
        cluster_start(&c, n);
    }
    tercet__pb__encryption_target__init(&target);
    c.format_level = 3;
    cluster_report_directory(&c, 1);
    cluster_create_group(&c);
    for (int i = 0; i < items; i++)
        put_item(i);
    cluster_run(&c, 3000);
}

static void rotate(void) {
    target.generation++;
    c.encryption = &target;
    cluster_report_directory(&c, 1 + target.generation);
}

static bool is_finished(void) {
    for (int n = 0; n < NODES; n++)
        if (store_encryption(c.nodes[n].store).oldest_generation < target.generation)
            return false;
    return true;
}

static void assert_finishes_within(uint64_t limit_ms) {
    char path[TC_FS_PATH_MAX];
    for (uint64_t ms = 0; ms < limit_ms && !is_finished(); ms += 100)
        cluster_run(&c, 100);
    assert_true(is_finished());
    for (int n = 0; n < NODES; n++)
        assert_false(sim_search(c.nodes[n].env.fs, "d", PLANTED, path));
}

static void assert_nothing_was_healed(int n) {
    assert_int_equal(store_counters(c.nodes[n].store)->damage_found, 0);
    assert_int_equal(store_counters(c.nodes[n].store)->snapshots_installed, 0);
}

static void idle_groups_are_rewritten_and_stay_single_files(void **state) {
    (void)state;
    const char *wanted = getenv("TERCET_GROUPS");
    const uint64_t groups = wanted ? strtoull(wanted, NULL, 10) : 40;
    start_plain_cluster(1);
    for (uint64_t i = 1; i < groups; i++)
        cluster_create_group_as(&c, GID + i);
    cluster_run(&c, 10000);
    rotate();
    assert_finishes_within(PATIENCE_MS + 50 * groups);
    const struct store *s = c.nodes[0].store;
    assert_int_equal(s->counters.compactions, groups);
    for (size_t i = 0; i < groups; i++)
        assert_false(lsm_owns_file(s->replicas[i]->tree, ".head"));
    assert_nothing_was_healed(0);
    cluster_deinit(&c);
}

static void busy_groups_keep_serving_while_they_are_rewritten(void **state) {
    (void)state;
    for (int items = 1; items <= ITEMS; items *= ITEMS) {
        start_plain_cluster(items);
        const int leader = cluster_leader(&c);
        while (target.generation < 2) {
            rotate();
            for (int ms = 0; ms < PATIENCE_MS && !is_finished(); ms += 10) {
                OK(cluster_do(&c, leader,
                              &(struct op){.op = TERCET__PB__ITEM_OP__ITEM_PUT, .value = PLANTED}));
                cluster_run(&c, 10);
            }
            assert_finishes_within(0);
        }
        assert_nothing_was_healed(leader);
        cluster_stop(&c, leader, /* power_loss= */ true);
        cluster_start(&c, leader);
        cluster_assert_equal(&c);
        assert_nothing_was_healed(leader);
        cluster_deinit(&c);
    }
}

static void runs_of_a_damaged_tree_count_until_they_are_deleted(void **state) {
    (void)state;
    start_plain_cluster(ITEMS);
    put_item(0);
    cluster_run(&c, 3000);
    const int victim = (cluster_leader(&c) + 1) % NODES;
    struct node *n = &c.nodes[victim];
    assert_true(store_run_counts(n->store).runs > 0);
    cluster_stop(&c, victim, /* power_loss= */ false);
    OK(tc_fs_unlink(n->env.fs, TREE ".head"));
    n->cut = true;
    cluster_start(&c, victim);
    rotate();
    cluster_run(&c, 3000);
    assert_int_equal(store__rewrite_progress(n->store).replicas, 1);
    n->cut = false;
    assert_finishes_within(PATIENCE_MS);
    cluster_deinit(&c);
}

static tc_err refuse_unlink(struct tc_fs *fs, const char *path) {
    return strstr(path, undeletable) ? TC_EIO : real_ops->unlink(fs, path);
}

static void break_unlink(struct node *n, const char *part) {
    static struct tc_fs_ops failing;
    real_ops = n->env.fs->ops;
    undeletable = part;
    failing = *real_ops;
    failing.unlink = refuse_unlink;
    n->env.fs->ops = &failing;
}

static void plant_in_file(struct node *n, const char *path) {
    struct tc_file *f = NULL;
    OK(tc_fs_open(n->env.fs, path, TC_FS_CREATE, &f));
    OK(tc_file_write_at(f, 0, PLANTED, strlen(PLANTED)));
    OK(tc_file_sync(f));
    tc_file_close(f);
}

static void restart(int n) {
    cluster_stop(&c, n, /* power_loss= */ true);
    cluster_start(&c, n);
}

static void assert_migration_waits_for_unlink(int n) {
    rotate();
    cluster_run(&c, PATIENCE_MS);
    assert_int_equal(store_encryption(c.nodes[n].store).oldest_generation, 0);
    c.nodes[n].env.fs->ops = real_ops;
    assert_finishes_within(PATIENCE_MS);
    restart(n);
    cluster_assert_equal(&c);
    assert_nothing_was_healed(n);
}

static void inputs_of_compactions_count_until_they_are_deleted(void **state) {
    (void)state;
    start_plain_cluster(ITEMS);
    break_unlink(&c.nodes[0], ".tree");
    const struct store *s = c.nodes[0].store;
    for (uint64_t before = s->counters.compactions; s->counters.compactions < before + 2;) {
        put_item(0);
        cluster_run(&c, 200);
    }
    assert_migration_waits_for_unlink(0);
    cluster_deinit(&c);
}

static void strays_of_a_crash_count_until_they_are_deleted(void **state) {
    (void)state;
    start_plain_cluster(1);
    cluster_stop(&c, 0, /* power_loss= */ false);
    plant_in_file(&c.nodes[0], TREE ".000099.new");
    plant_in_file(&c.nodes[0], "d/replica-0000000000000099.tree");
    break_unlink(&c.nodes[0], ".tree");
    cluster_start(&c, 0);
    assert_migration_waits_for_unlink(0);
    cluster_deinit(&c);
}

static void discarded_segments_count_until_they_are_deleted_or_reused(void **state) {
    (void)state;
    char reused[TC_FS_PATH_MAX], unused[TC_FS_PATH_MAX];
    start_plain_cluster(1);
    const struct wal *w = c.nodes[0].store->wal;
    wal__slot_path(w, w->order_count + w->free_count + 1, reused, sizeof reused);
    wal__slot_path(w, w->slot_count - 1, unused, sizeof unused);
    cluster_stop(&c, 0, /* power_loss= */ false);
    plant_in_file(&c.nodes[0], unused);
    break_unlink(&c.nodes[0], unused);
    cluster_start(&c, 0);
    plant_in_file(&c.nodes[0], reused);
    assert_migration_waits_for_unlink(0);
    cluster_deinit(&c);
}

static void rotten_descriptors_are_written_from_memory(void **state) {
    (void)state;
    start_plain_cluster(1);
    const uint32_t deleted_id = store__find(c.nodes[1].store, GID)->replica_id;
    OK(store_delete_replica(c.nodes[1].store, GID));
    while (target.generation < 2) {
        plant_in_file(&c.nodes[0], DESC);
        plant_in_file(&c.nodes[1], DESC);
        rotate();
        assert_finishes_within(PATIENCE_MS);
        restart(0);
        restart(1);
        assert_int_equal(store__find(c.nodes[0].store, GID)->state, REPLICA_OK);
        assert_int_equal(store__desc_deleted_id(c.nodes[1].store, GID), deleted_id);
    }
    cluster_deinit(&c);
}

static void a_restarted_store_migrates_without_waiting_for_a_timer(void **state) {
    (void)state;
    for (int items = 1; items <= 3 * ITEMS; items += ITEMS + ITEMS / 4) {
        start_plain_cluster(items);
        put_item(0);
        c.options.checkpoint_ms = store_options_default().checkpoint_ms;
        c.options.rest_ms = store_options_default().rest_ms;
        c.options.archive_required = true;
        for (int n = 0; n < NODES; n++)
            restart(n);
        put_item(0);
        rotate();
        assert_finishes_within(5000);
        cluster_deinit(&c);
    }
}

static void a_tree_that_cannot_be_deleted_stalls_the_migration(void **state) {
    (void)state;
    start_plain_cluster(ITEMS);
    struct node *n = &c.nodes[0];
    break_unlink(n, ".tree");
    OK(store_delete_replica(n->store, GID));
    rotate();
    cluster_run(&c, PATIENCE_MS);
    const struct store_encryption stalled = store_encryption(n->store);
    assert_true(stalled.oldest_generation == 0 && stalled.outdated.trees == 1);
    assert_in_range(stalled.stalled_ns / STORE_MS_NS, PATIENCE_MS / 2, PATIENCE_MS);
    n->env.fs->ops = real_ops;
    assert_finishes_within(PATIENCE_MS);
    assert_int_equal(store_encryption(n->store).stalled_ns, 0);
    cluster_deinit(&c);
}

/* Create the group again, with this node as its only member. */
static void recreate_group(struct node *n) {
    Tercet__Pb__Partition partition = *store__find(c.nodes[1].store, GID)->desc->partition;
    Tercet__Pb__Member member = *partition.members[0], *members = &member;
    Tercet__Pb__CreateReplicaRequest req = TERCET__PB__CREATE_REPLICA_REQUEST__INIT;
    req.replica_id = member.replica_id = NODES + 1;
    req.partition = &partition;
    partition.members = &members;
    partition.n_members = 1;
    OK(store_create_replica(n->store, &req));
}

static void a_group_that_returns_after_a_failed_deletion_is_migrated(void **state) {
    (void)state;
    start_plain_cluster(1);
    struct node *n = &c.nodes[0];
    plant_in_file(n, TREE ".000099.new"); /* the new replica neither owns nor deletes this file */
    break_unlink(n, ".tree");
    OK(store_delete_replica(n->store, GID));
    n->env.fs->ops = real_ops;
    recreate_group(n);
    rotate();
    assert_finishes_within(PATIENCE_MS);
    restart(0);
    assert_int_equal(store__find(n->store, GID)->state, REPLICA_OK);
    cluster_deinit(&c);
}

static void a_deletion_that_is_not_repeated_only_delays_the_rewrite(void **state) {
    (void)state;
    start_plain_cluster(1);
    c.jobs_hang = true;
    put_item(1);
    cluster_run(&c, 2000);
    assert_int_equal(store_delete_replica(c.nodes[0].store, GID), TC_EBUSY);
    c.jobs_hang = false;
    rotate();
    assert_finishes_within(120000 + PATIENCE_MS);
    cluster_deinit(&c);
}

static void a_tree_under_another_key_fails_the_start_and_is_kept(void **state) {
    (void)state;
    struct crypto_ring *other = crypto_ring_new(CRYPTO_RING_STORE, crypto_random_system());
    struct btree_opts opts = {.group_id = GID, .keys = {other, crypto_random_system()}};
    struct node *n = &c.nodes[0];
    struct lsm_load *load = NULL;
    struct lsm *tree = NULL;
    start_plain_cluster(1);
    rotate();
    assert_finishes_within(PATIENCE_MS);
    cluster_stop(&c, 0, /* power_loss= */ false);
    OK(lsm_load_begin(n->env.fs, TREE, &opts, &load));
    OK(lsm_load_finish(load, &(struct btree_stamp){.index = 1}));
    assert_int_equal(store_open(&n->env, "d", &c.options, /* diag= */ NULL, &n->store), TC_EKEY);
    OK(lsm_open(n->env.fs, TREE, &opts, &tree));
    lsm_close(tree);
    crypto_ring_free(other);
    cluster_deinit(&c);
}

static void a_read_without_its_key_stops_the_store(void **state) {
    (void)state;
    struct tc_buf key = {0};
    struct tc_slice value;
    start_plain_cluster(1);
    rotate();
    assert_finishes_within(PATIENCE_MS);
    struct store *s = c.nodes[0].store;
    struct replica *r = store__find(s, GID);
    cluster_run(&c, 3000); /* unloads the tree */
    OK(crypto_ring_rotate(s->ring, crypto_random_system()));
    crypto_ring_drop_before(s->ring, 2);
    cluster_make_key(&key, 0);
    assert_int_equal(store__read_applied(r, tc_buf_slice(&key), &value), TC_EKEY);
    assert_true(store_failed(s) && r->state == REPLICA_OK);
    assert_nothing_was_healed(0);
    tc_buf_deinit(&key);
    cluster_deinit(&c);
}

int rewrite_tests(void);

int rewrite_tests(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(idle_groups_are_rewritten_and_stay_single_files),
        cmocka_unit_test(busy_groups_keep_serving_while_they_are_rewritten),
        cmocka_unit_test(runs_of_a_damaged_tree_count_until_they_are_deleted),
        cmocka_unit_test(inputs_of_compactions_count_until_they_are_deleted),
        cmocka_unit_test(strays_of_a_crash_count_until_they_are_deleted),
        cmocka_unit_test(discarded_segments_count_until_they_are_deleted_or_reused),
        cmocka_unit_test(rotten_descriptors_are_written_from_memory),
        cmocka_unit_test(a_restarted_store_migrates_without_waiting_for_a_timer),
        cmocka_unit_test(a_tree_that_cannot_be_deleted_stalls_the_migration),
        cmocka_unit_test(a_group_that_returns_after_a_failed_deletion_is_migrated),
        cmocka_unit_test(a_deletion_that_is_not_repeated_only_delays_the_rewrite),
        cmocka_unit_test(a_tree_under_another_key_fails_the_start_and_is_kept),
        cmocka_unit_test(a_read_without_its_key_stops_the_store),
    };
    return cmocka_run_group_tests_name("rewrite", tests, NULL, NULL);
}
