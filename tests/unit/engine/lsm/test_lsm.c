/* Files, space, memory and reads of a layered tree. */
#include "harness.h"

#include "base/mutant.h"
#include "engine/btree/reads.h"
#include "engine/lsm/policy.h"

#include <stdio.h>
#include <sys/wait.h>
#include <unistd.h>

static void small_or_unupgraded_tree_stays_one_btree(void **state) {
    (void)state;
    for (uint64_t from_bytes = 0; from_bytes <= 4 << 20; from_bytes += 4 << 20) {
        struct rig r;
        rig_init(&r, 1, NULL);
        rig_close(&r);
        r.runs_from_bytes = from_bytes;
        OK(rig_open(&r));
        rig_build_layers(&r, 300, 3);
        assert_int_equal(rig_files(&r).count, 1);
        rig_close(&r);
        struct btree *plain = harness_open(r.disk, 0);
        model_step(&r.now, plain, &r.rng, &r.mix, 0);
        model_assert_equal(&r.now, plain);
        btree_close(plain);
        rig_deinit(&r);
    }
}

static void largest_items_survive_runs_and_merges(void **state) {
    (void)state;
    struct rig r;
    rig_init(&r, 2, NULL);
    uint8_t *bytes = calloc(1, BTREE_VALUE_BYTES_MAX);
    assert_int_equal(lsm_put(r.tree, TC_SLICE_EMPTY, TC_SLICE_EMPTY), TC_EINVAL);
    assert_int_equal(lsm_put(r.tree, tc_slice(bytes, 1), tc_slice(bytes, LSM_VALUE_BYTES_MAX + 1)),
                     TC_ELIMIT);
    rig_put(&r, tc_slice(bytes, 1), tc_slice(bytes, LSM_VALUE_BYTES_MAX));
    for (int i = 0; i < 100; i++) { /* three keys per page make a deep tree */
        bytes[BTREE_KEY_BYTES_MAX - 1] = (uint8_t)i;
        rig_put(&r, tc_slice(bytes, BTREE_KEY_BYTES_MAX), TC_SLICE_EMPTY);
    }
    OK(rig_checkpoint(&r));
    rig_assert_equal(r.tree, &r.now);
    rig_merge_all(&r);
    assert_true(lsm_stats(r.tree).depth >= 4);
    rig_assert_equal(r.tree, &r.now);
    rig_assert_verified(r.tree);
    free(bytes);
    rig_deinit(&r);
}

static void deletes_return_space(void **state) {
    (void)state;
    struct rig r;
    rig_init(&r, 3, NULL);
    rig_put_range(&r, 0, 3000, 900);
    OK(rig_checkpoint(&r));
    rig_merge_all(&r);
    rig_delete_range(&r, 300, 3000);
    OK(rig_checkpoint(&r));
    assert_int_equal(rig_merge(&r, &(struct lsm_merge_limits){.room_bytes = 200000}), TC_EFULL);
    OK(rig_merge(&r, &(struct lsm_merge_limits){.room_bytes = 500000}));
    assert_int_equal(rig_files(&r).count, 2);
    assert_true(rig_files(&r).bytes < lsm_stats(r.tree).item_bytes * 3 / 2);
    rig_close(&r);
    OK(lsm_remove(r.fs, TREE_PATH));
    assert_int_equal(rig_files(&r).count, 0);
    rig_deinit(&r);
}

/* Locks, outbox rows and the like are deleted soon after they are written. */
static void short_lived_items_leave_no_tombstones(void **state) {
    (void)state;
    struct rig r;
    rig_init(&r, 4, NULL);
    rig_build_layers(&r, 500, 0);
    rig_put_range(&r, 0, 100, 10);
    rig_delete_range(&r, 0, 100);
    OK(rig_checkpoint(&r));
    assert_int_equal(lsm_run_count(r.tree), 0);
    const uint64_t base_bytes = lsm_stats(r.tree).file_bytes;
    for (uint64_t n = 0; n < 4; n++) {
        rig_put_range(&r, n, n + 1, 10);
        OK(rig_checkpoint(&r));
        rig_delete_range(&r, n, n + 1);
        OK(rig_checkpoint(&r));
    }
    rig_merge_all(&r);
    assert_int_equal(lsm_stats(r.tree).file_bytes - base_bytes, 4 * BTREE_PAGE_BYTES);
    rig_close(&r);
    OK(rig_open(&r));
    rig_assert_equal(r.tree, &r.now);
    rig_assert_verified(r.tree);
    rig_deinit(&r);
}

static void filters_spare_reads_of_absent_keys(void **state) {
    (void)state;
    struct rig r;
    struct tc_slice value;
    rig_init(&r, 5, &(struct btree_pool_opts){.memory_bytes = 16 * BTREE_PAGE_BYTES});
    rig_put_range(&r, 0, 30000, 50);
    OK(rig_checkpoint(&r));
    for (int i = 0; i < 3000; i++) {
        uint64_t key[2] = {__builtin_bswap64(tc_prng_below(&r.rng, 30000)), tc_prng_u64(&r.rng)};
        assert_int_equal(lsm_get(r.tree, tc_slice(key, sizeof key), &value), TC_ENOTFOUND);
    }
    assert_in_range(lsm_stats(r.tree).page_reads, 4, 3000 / 50);
    rig_assert_equal(r.tree, &r.now);
    rig_deinit(&r);
}

static void memory_is_counted_and_released(void **state) {
    (void)state;
    struct rig r;
    struct lsm_checkpoint *c = NULL;
    uint64_t bytes = 0;
    rig_init(&r, 6, NULL);
    rig_build_layers(&r, 500, 3);
    rig_put_range(&r, 0, 1000, 900);
    assert_ptr_equal(btree_pool_next_checkpoint(r.pool, &bytes), &r);
    assert_in_range(bytes, 900000, 1000000);
    OK(lsm_checkpoint_begin(r.tree, &(struct btree_stamp){.index = ++r.index}, &c));
    assert_int_equal(btree_pool_stats(r.pool).frozen_bytes, bytes);
    assert_null(btree_pool_next_checkpoint(r.pool, &bytes));
    OK(lsm_checkpoint_end(r.tree, c, lsm_checkpoint_write(c)));
    rig_assert_equal(r.tree, &r.now);
    lsm_unload_if_idle(r.tree);
    lsm_unload_if_idle(r.tree);
    struct btree_pool_stats pool = btree_pool_stats(r.pool);
    assert_int_equal(pool.clean_bytes + pool.dirty_bytes + pool.frozen_bytes + pool.open_files, 0);
    rig_write(&r, 10, 50);
    rig_assert_equal(r.tree, &r.now);
    rig_deinit(&r);
}

static void runs_are_bounded_and_merge_during_a_long_merge(void **state) {
    (void)state;
    struct rig r;
    struct lsm_merge *slow = NULL;
    rig_init(&r, 7, NULL);
    rig_build_layers(&r, 10, 4);
    OK(lsm_merge_begin(r.tree, &RIG_ANY_MERGE, &slow));
    assert_true(lsm_merge_rewrites_base(slow));
    do
        rig_write(&r, 3, 0);
    while (rig_checkpoint(&r) == TC_OK);
    assert_int_equal(lsm_run_count(r.tree), LSM_RUNS_MAX);
    rig_merge_all(&r);
    assert_int_equal(lsm_run_count(r.tree), 5);
    lsm_merge_step(slow, UINT32_MAX);
    OK(lsm_merge_end(r.tree, slow));
    OK(rig_checkpoint(&r));
    rig_close(&r);
    OK(rig_open(&r));
    rig_assert_equal(r.tree, &r.now);
    rig_deinit(&r);
}

static void policy_rewrites_a_loading_base_only_for_space(void **state) {
    (void)state;
    struct lsm_merge_limits limits = {.room_bytes = UINT64_MAX};
    struct lsm_layer_size layers[] = {{.file_bytes = 1000, .bytes = 1000, .live_bytes = 1000},
                                      {.file_bytes = 1000, .bytes = 1000, .live_bytes = 2000}};
    struct lsm_choice choice;
    assert_int_equal(lsm_policy_choose(layers, 2, 1, &limits, &choice), TC_OK);
    limits.is_loading = true;
    assert_int_equal(lsm_policy_choose(layers, 2, 1, &limits, &choice), TC_EEND);
    layers[1].live_bytes = 1500; /* large overwrites look like a load */
    assert_int_equal(lsm_policy_choose(layers, 2, 1, &limits, &choice), TC_OK);
}

/* Whatever the sizes, a congested tree has a merge to do. */
static void policy_relieves_any_congestion(void **state) {
    (void)state;
    struct tc_prng rng = tc_prng(8);
    const struct lsm_merge_limits limits = {.room_bytes = UINT64_MAX, .runs_only = true};
    for (int round = 0; round < 1000; round++) {
        struct lsm_layer_size layers[LSM_RUNS_CONGESTED + 1];
        struct lsm_choice choice;
        uint64_t bytes = UINT64_C(1) << 50;
        for (uint32_t i = 0; i <= LSM_RUNS_CONGESTED; i++) {
            bytes = bytes * tc_prng_between(&rng, 30, 100 - (uint64_t)round % 70) / 100;
            layers[i] = (struct lsm_layer_size){.file_bytes = bytes, .bytes = bytes};
        }
        OK(lsm_policy_choose(layers, LSM_RUNS_CONGESTED + 1, 0, &limits, &choice));
        assert_true(choice.from > 0 && choice.from + 2 <= choice.to);
    }
}

/* ---- deferred reads */

static uint32_t run_reads(struct rig *r) {
    uint32_t count = 0;
    for (struct btree_read *read; (read = btree_read_take(r->pool)) != NULL; count++) {
        btree_read_run(read);
        btree_read_done(read);
    }
    return count;
}

static void cold_calls_are_repeated_without_blocking(void **state) {
    (void)state;
    struct rig r;
    struct btree_waiter w;
    rig_init(&r, 9, &(struct btree_pool_opts){.memory_bytes = BTREE_PAGE_BYTES, .readers = 32});
    rig_build_layers(&r, 1000, 6);
    btree_waiter_init(&w);
    const uint64_t blocking_reads = btree_pool_stats(r.pool).blocking_reads;
    (void)btree_pool_set_waiter(r.pool, &w);
    lsm_unload_if_idle(r.tree);
    lsm_unload_if_idle(r.tree);
    for (size_t i = 0; i < 40; i++) {
        struct tc_slice key = tc_buf_slice(&r.now.items[i * 7].key);
        tc_err err;
        while ((err = lsm_put(r.tree, key, TC_SLICE_LIT("new"))) == TC_EPENDING)
            assert_true(run_reads(&r) > 0);
        OK(err);
        model_put(&r.now, key, TC_SLICE_LIT("new"));
        btree_waiter_reset(&w);
    }
    assert_int_equal(btree_pool_stats(r.pool).blocking_reads, blocking_reads);
    assert_true(btree_pool_stats(r.pool).deferred_reads > 7);
    (void)btree_pool_set_waiter(r.pool, NULL);
    rig_assert_equal(r.tree, &r.now);
    rig_deinit(&r);
}

static void skipped_tombstones_are_not_read_again(void **state) {
    (void)state;
    struct rig r;
    rig_init(&r, 10, &(struct btree_pool_opts){.memory_bytes = 8 * BTREE_PAGE_BYTES});
    rig_put_range(&r, 0, 5000, 200);
    OK(rig_checkpoint(&r));
    rig_delete_range(&r, 0, 4990);
    OK(rig_checkpoint(&r));
    rig_assert_equal(r.tree, &r.now);
    const uint64_t reads = lsm_stats(r.tree).page_reads;
    rig_assert_equal(r.tree, &r.now);
    assert_true(lsm_stats(r.tree).page_reads - reads < reads / 5);
    rig_put_range(&r, 2500, 2501, 1);
    rig_assert_equal(r.tree, &r.now);
    rig_deinit(&r);
}

static void long_stretches_of_tombstones_are_crossed_in_steps(void **state) {
    (void)state;
    struct rig r;
    struct btree_waiter w;
    struct lsm_snapshot *snap = NULL;
    struct tc_slice key, value;
    rig_init(&r, 11, &(struct btree_pool_opts){.readers = 1});
    rig_put_range(&r, 0, 13001, 1);
    OK(rig_checkpoint(&r));
    rig_assert_equal(r.tree, &r.now); /* fills the cache */
    rig_delete_range(&r, 0, 13000);
    btree_waiter_init(&w);
    (void)btree_pool_set_waiter(r.pool, &w);
    int yields = 0;
    for (tc_err err = TC_EPENDING; err != TC_OK;) {
        struct lsm_cursor c;
        lsm_cursor_init(&c, r.tree);
        err = lsm_cursor_seek(&c, BTREE_GE, TC_SLICE_EMPTY);
        lsm_cursor_deinit(&c);
        yields += run_reads(&r) == 0 && err == TC_EPENDING;
        assert_ptr_equal(btree_pool_next_ready(r.pool), err == TC_OK ? NULL : &w);
    }
    assert_int_equal(yields, 3);
    btree_waiter_reset(&w);
    (void)btree_pool_set_waiter(r.pool, NULL);
    OK(rig_checkpoint(&r));
    OK(lsm_snapshot_pin(r.tree, &snap));
    int steps = 0;
    while (lsm_snapshot_try_next(snap, 4, &key, &value) == TC_EPENDING)
        steps++;
    assert_true(steps > 3 && tc_slice_eq(key, tc_buf_slice(&r.now.items[0].key)));
    lsm_snapshot_unpin(r.tree, snap);
    rig_deinit(&r);
}

void random_operations_match_model(void **state);
void crash_at_every_call(void **state);
void full_disk_changes_nothing(void **state);
void lack_of_file_descriptors_is_retried(void **state);
void missing_file_is_corruption(void **state);
void run_from_another_history_is_corruption(void **state);
void rot_in_any_page_is_found_and_never_served(void **state);
void merge_does_not_hide_damage(void **state);
void lack_of_descriptors_is_not_a_disk_failure(void **state);
void disk_work_runs_concurrently_with_owner(void **state);

/* Run the test in a child process with the mutant switched on, and expect it to fail. */
static void assert_caught(const char *mutant, struct CMUnitTest test) {
    int status = 0;
    (void)fflush(NULL);
    pid_t child = fork();
    if (child == 0) {
        const struct CMUnitTest one[] = {test};
        tc_mutant = mutant;
        close(STDOUT_FILENO);
        close(STDERR_FILENO);
        _exit(cmocka_run_group_tests(one, NULL, NULL));
    }
    assert_int_equal(waitpid(child, &status, 0), child);
    assert_int_not_equal(status, 0);
}

#define ASSERT_CAUGHT(mutant, test) assert_caught(mutant, (struct CMUnitTest)cmocka_unit_test(test))

static void mutants_are_caught(void **state) {
    (void)state;
    ASSERT_CAUGHT("lsm-accepts-any-run", run_from_another_history_is_corruption);
    ASSERT_CAUGHT("lsm-drops-tombstones", random_operations_match_model);
    ASSERT_CAUGHT("lsm-forgets-unwritten-table", full_disk_changes_nothing);
    ASSERT_CAUGHT("lsm-head-not-synced", crash_at_every_call);
}

int keys_tests(void);
int memtable_tests(void);

static int run_one_form(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(small_or_unupgraded_tree_stays_one_btree),
        cmocka_unit_test(largest_items_survive_runs_and_merges),
        cmocka_unit_test(deletes_return_space),
        cmocka_unit_test(short_lived_items_leave_no_tombstones),
        cmocka_unit_test(filters_spare_reads_of_absent_keys),
        cmocka_unit_test(memory_is_counted_and_released),
        cmocka_unit_test(runs_are_bounded_and_merge_during_a_long_merge),
        cmocka_unit_test(policy_relieves_any_congestion),
        cmocka_unit_test(policy_rewrites_a_loading_base_only_for_space),
        cmocka_unit_test(cold_calls_are_repeated_without_blocking),
        cmocka_unit_test(skipped_tombstones_are_not_read_again),
        cmocka_unit_test(long_stretches_of_tombstones_are_crossed_in_steps),
        cmocka_unit_test(random_operations_match_model),
        cmocka_unit_test(crash_at_every_call),
        cmocka_unit_test(full_disk_changes_nothing),
        cmocka_unit_test(lack_of_file_descriptors_is_retried),
        cmocka_unit_test(lack_of_descriptors_is_not_a_disk_failure),
        cmocka_unit_test(missing_file_is_corruption),
        cmocka_unit_test(run_from_another_history_is_corruption),
        cmocka_unit_test(rot_in_any_page_is_found_and_never_served),
        cmocka_unit_test(merge_does_not_hide_damage),
        cmocka_unit_test(disk_work_runs_concurrently_with_owner),
    };
    return cmocka_run_group_tests_name("lsm", tests, NULL, NULL);
}

int main(void) {
#ifdef __SANITIZE_THREAD__
    cmocka_set_test_filter("*concurrently*"); /* the other tests have one thread */
#endif
    const struct CMUnitTest tests[] = {cmocka_unit_test(mutants_are_caught)};
    int failed = cmocka_run_group_tests_name("lsm mutants", tests, NULL, NULL);
    return failed + harness_run_both_forms(run_one_form) + keys_tests() + memtable_tests();
}
