/* Tests of trees that share a pool: the memory budget, the open file limit and unloading. */
#include "model.h"

#include "engine/btree/pool.h"

#include <stdio.h>

enum {
    TREES = 24,
    FILES = 5,
    MEMORY = 64 * BTREE_PAGE_BYTES,
};

static const struct model_mix MIX = {
    .key_space = 400, .prefix_bytes = 3, .key_bytes_max = 300, .value_bytes_max = 40000};

struct node {
    struct sim_fs *fs;
    struct btree_pool *pool;
    struct btree *trees[TREES];
    struct model models[TREES];
    uint64_t index;
};

static void open_tree(struct node *n, int i) {
    char path[32];
    snprintf(path, sizeof path, "d/tree-%d", i);
    struct btree_opts o = {
        .group_id = 100 + (uint64_t)i, .pool = n->pool, .keys = harness_keys(), .create = true};
    assert_int_equal(btree_open(sim_fs_fs(n->fs), path, &o, &n->trees[i]), TC_OK);
}

static void start_node(struct node *n, uint64_t seed) {
    *n = (struct node){.fs = harness_fs(seed)};
    n->pool = btree_pool_new(&(struct btree_pool_opts){.memory_bytes = MEMORY, .files_max = FILES});
    for (int i = 0; i < TREES; i++)
        open_tree(n, i);
    assert_int_equal(sim_fs_open_files(n->fs), 0);
}

static void stop_node(struct node *n) {
    for (int i = 0; i < TREES; i++) {
        btree_close(n->trees[i]);
        model_deinit(&n->models[i]);
    }
    btree_pool_free(n->pool);
    sim_fs_free(n->fs);
}

static void checkpoint_tree(struct node *n, int i) {
    harness_checkpoint(n->trees[i], ++n->index);
}

/* Unload the tree. The first call only clears its "recently used" flag. */
static void unload_tree(struct btree *t) {
    btree_unload_if_idle(t);
    btree_unload_if_idle(t);
}

static void check_bounds(const struct node *n) {
    struct btree_pool_stats s = btree_pool_stats(n->pool);
    uint64_t clean = 0, dirty = 0;
    for (int i = 0; i < TREES; i++) {
        struct btree_stats t = btree_stats(n->trees[i]);
        dirty += t.dirty_bytes;
        clean += t.cached_bytes - t.dirty_bytes;
    }
    assert_int_equal(s.clean_bytes, clean);
    assert_int_equal(s.dirty_bytes, dirty);
    assert_in_range(s.open_files, 0, FILES);
    assert_int_equal(sim_fs_open_files(n->fs), s.open_files);
}

static void many_trees_share_memory_and_files(void **state) {
    (void)state;
    for (uint64_t seed = 1; seed <= 4; seed++) {
        struct node n;
        struct tc_prng rng = tc_prng(seed);
        start_node(&n, seed);
        for (int step = 0; step < 6000; step++) {
            int i = (int)tc_prng_below(&rng, TREES);
            model_step(&n.models[i], n.trees[i], &rng, &MIX, 4);
            if (tc_prng_chance(&rng, 1, 12))
                checkpoint_tree(&n, i);
            if (tc_prng_chance(&rng, 1, 20))
                unload_tree(n.trees[tc_prng_below(&rng, TREES)]);
            if (step % 97 == 0)
                check_bounds(&n);
        }
        for (int i = 0; i < TREES; i++) {
            checkpoint_tree(&n, i);
            unload_tree(n.trees[i]);
        }
        assert_int_equal(btree_pool_stats(n.pool).clean_bytes, 0);
        assert_int_equal(btree_pool_stats(n.pool).dirty_bytes, 0);
        for (int i = 0; i < TREES; i++) {
            assert_int_equal(btree_reload(n.trees[i]), TC_OK);
            model_assert_equal(&n.models[i], n.trees[i]);
            model_assert_verified(n.trees[i]);
        }
        /* Eviction per call is limited, but must still keep sustained reads within the budget. */
        assert_in_range(btree_pool_stats(n.pool).clean_bytes, 1, MEMORY + 8 * BTREE_PAGE_BYTES);
        stop_node(&n);
    }
}

static void unloaded_tree_closes_its_file_and_keeps_metadata(void **state) {
    (void)state;
    struct node n;
    struct tc_prng rng = tc_prng(5);
    start_node(&n, 5);
    for (int k = 0; k < 300; k++)
        model_step(&n.models[0], n.trees[0], &rng, &MIX, 0);
    unload_tree(n.trees[0]); /* not unloaded, because it has unsaved changes */
    model_assert_equal(&n.models[0], n.trees[0]);
    checkpoint_tree(&n, 0);
    struct btree_stats before = btree_stats(n.trees[0]);
    unload_tree(n.trees[0]);
    assert_int_equal(sim_fs_open_files(n.fs), 0);
    struct btree_stats after = btree_stats(n.trees[0]);
    struct btree_stamp stamp = btree_durable_stamp(n.trees[0]);
    assert_int_equal(after.cached_bytes, 0);
    assert_int_equal(after.item_count, before.item_count);
    assert_int_equal(after.file_bytes, before.file_bytes);
    assert_int_equal(after.free_bytes, before.free_bytes);
    assert_int_equal(stamp.index, n.index);
    assert_true(tc_slice_eq(stamp.blob, TC_SLICE_LIT("blob")));
    checkpoint_tree(&n, 0); /* advances the stamp without any write */
    unload_tree(n.trees[0]);
    btree_close(n.trees[0]);
    open_tree(&n, 0);
    assert_int_equal(btree_durable_stamp(n.trees[0]).index, n.index);
    assert_int_equal(btree_reload(n.trees[0]), TC_OK);
    model_assert_equal(&n.models[0], n.trees[0]);
    stop_node(&n);
}

static void files_in_use_stay_open(void **state) {
    (void)state;
    struct node n;
    struct tc_prng rng = tc_prng(6);
    struct btree_snapshot *snaps[FILES + 2];
    start_node(&n, 6);
    for (int i = 0; i < TREES; i++) {
        for (int k = 0; k < 60; k++)
            model_step(&n.models[i], n.trees[i], &rng, &MIX, 0);
        checkpoint_tree(&n, i);
    }
    for (int i = 0; i < FILES + 2; i++)
        assert_int_equal(btree_snapshot_pin(n.trees[i], &snaps[i]), TC_OK);
    assert_int_equal(sim_fs_open_files(n.fs), FILES + 2);
    for (int i = 0; i < TREES; i++) {
        unload_tree(n.trees[i]);
        assert_int_equal(btree_reload(n.trees[i]), TC_OK);
        model_assert_equal(&n.models[i], n.trees[i]);
    }
    for (int i = 0; i < FILES + 2; i++) {
        model_assert_snapshot(&n.models[i], snaps[i]);
        btree_snapshot_unpin(n.trees[i], snaps[i]);
    }
    check_bounds(&n);
    stop_node(&n);
}

/* A checkpoint without dirty pages allocates only its page map, and releases it if the disk is
 * full. */
static void tree_can_unload_after_checkpoint_on_full_disk(void **state) {
    (void)state;
    struct node n;
    struct tc_prng rng = tc_prng(9);
    start_node(&n, 9);
    for (int k = 0; k < 100; k++)
        model_step(&n.models[0], n.trees[0], &rng, &MIX, 3);
    checkpoint_tree(&n, 0);
    struct btree_stats before = btree_stats(n.trees[0]);
    struct sim_fault full = {.kind = SIM_FULL};
    struct btree_stamp stamp = {.index = 99};
    assert_int_equal(sim_fs_fault(n.fs, &full), TC_OK);
    for (int k = 0; k < 3; k++) {
        tc_err err = btree_checkpoint(n.trees[0], &stamp);
        assert_true(err == TC_OK || err == TC_EFULL);
    }
    unload_tree(n.trees[0]);
    assert_int_equal(btree_stats(n.trees[0]).cached_bytes, 0);
    sim_fs_heal(n.fs);
    assert_int_equal(btree_reload(n.trees[0]), TC_OK);
    assert_in_range(btree_stats(n.trees[0]).file_bytes, 1, before.file_bytes + BTREE_PAGE_BYTES);
    model_assert_equal(&n.models[0], n.trees[0]);
    for (int k = 0; k < 100; k++)
        model_step(&n.models[0], n.trees[0], &rng, &MIX, 3);
    checkpoint_tree(&n, 0);
    model_assert_verified(n.trees[0]);
    stop_node(&n);
}

/* The process's file limit is lower than the pool's, and at times no file can be opened. */
static void running_out_of_descriptors_loses_nothing(void **state) {
    (void)state;
    struct node n;
    struct tc_prng rng = tc_prng(7);
    struct tc_slice value, key = TC_SLICE_LIT("k");
    start_node(&n, 7);
    sim_fs_set_files_max(n.fs, 2);
    for (int i = 0; i < TREES; i++) {
        for (int k = 0; k < 40; k++)
            model_step(&n.models[i], n.trees[i], &rng, &MIX, 0);
        checkpoint_tree(&n, i);
        unload_tree(n.trees[i]);
    }
    struct btree_snapshot *a = NULL, *b = NULL;
    assert_int_equal(btree_snapshot_pin(n.trees[0], &a), TC_OK);
    assert_int_equal(btree_snapshot_pin(n.trees[1], &b), TC_OK);
    assert_int_equal(btree_get(n.trees[2], key, &value), TC_EUNAVAILABLE);
    assert_int_equal(btree_put(n.trees[2], key, key), TC_EUNAVAILABLE);
    btree_snapshot_unpin(n.trees[0], a);
    btree_snapshot_unpin(n.trees[1], b);
    assert_int_equal(btree_reload(n.trees[2]), TC_OK);
    model_assert_equal(&n.models[2], n.trees[2]);
    stop_node(&n);
}

static void file_changed_while_unloaded_is_not_served(void **state) {
    (void)state;
    struct node n;
    struct tc_slice value, key = TC_SLICE_LIT("k");
    struct tc_fs *fs = NULL;
    start_node(&n, 8);
    fs = sim_fs_fs(n.fs);
    for (int i = 0; i < 3; i++) {
        assert_int_equal(btree_put(n.trees[i], key, key), TC_OK);
        checkpoint_tree(&n, i);
        unload_tree(n.trees[i]);
    }
    struct sim_fault fails = {.kind = SIM_OPEN_ERROR, .path_part = "tree-0", .hit_count = 2};
    assert_int_equal(sim_fs_fault(n.fs, &fails), TC_OK);
    assert_int_equal(btree_get(n.trees[0], key, &value), TC_EIO);
    struct btree_stamp stamp = {.index = 1};
    assert_int_equal(btree_checkpoint(n.trees[0], &stamp), TC_ECORRUPT);
    assert_int_equal(btree_get(n.trees[0], key, &value), TC_OK);
    assert_int_equal(tc_fs_unlink(fs, "d/tree-1"), TC_OK);
    assert_int_equal(btree_get(n.trees[1], key, &value), TC_ECORRUPT);
    assert_string_equal(btree_last_damage(n.trees[1])->what, "the B-tree file is missing");
    for (uint32_t copy = 0; copy < 4; copy++) /* damage only the newest superblock */
        if (copy % 2 == 1)
            assert_int_equal(sim_fs_flip(n.fs, "d/tree-2", copy * BTREE_PAGE_BYTES + 99, 1), TC_OK);
    assert_int_equal(btree_get(n.trees[2], key, &value), TC_ECORRUPT);
    assert_int_equal(btree_stats(n.trees[2]).item_count, 1);
    stop_node(&n);
}

int pool_main(void);

int pool_main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(many_trees_share_memory_and_files),
        cmocka_unit_test(unloaded_tree_closes_its_file_and_keeps_metadata),
        cmocka_unit_test(files_in_use_stay_open),
        cmocka_unit_test(tree_can_unload_after_checkpoint_on_full_disk),
        cmocka_unit_test(running_out_of_descriptors_loses_nothing),
        cmocka_unit_test(file_changed_while_unloaded_is_not_served),
    };
    return cmocka_run_group_tests_name("btree pool", tests, NULL, NULL);
}
