/* Tests of deferred reads: a waiter never blocks, and gets the same results as a blocking caller.
 */
#include "model.h"

#include "engine/btree/format.h"
#include "engine/btree/pool.h"
#include "engine/btree/reads.h"

enum {
    READERS = 8,
    ROUNDS_MAX = 200, /* for one operation to succeed */
};

static const struct model_mix MIX = {
    .key_space = 600, .prefix_bytes = 3, .key_bytes_max = 900, .value_bytes_max = 30000};

struct rig {
    struct sim_fs *fs;
    struct btree_pool *pool;
    struct btree *tree;
    struct model model;
    struct btree_waiter waiter;
    struct tc_prng rng;
    struct btree_read *taken[READERS];
    size_t taken_count;
    uint64_t index;
    uint64_t reads_at_enter;
};

static void open_tree(struct rig *g) {
    struct btree_opts o = {.group_id = 7, .pool = g->pool, .keys = harness_keys(), .create = true};
    assert_int_equal(btree_open(sim_fs_fs(g->fs), TREE_PATH, &o, &g->tree), TC_OK);
}

/* Start with a filled and unloaded tree, in a pool that has room for no page at all. */
static void start_rig(struct rig *g, uint64_t seed) {
    *g = (struct rig){.fs = harness_fs(seed), .rng = tc_prng(seed)};
    g->pool = btree_pool_new(&(struct btree_pool_opts){.memory_bytes = 1, .readers = READERS});
    btree_waiter_init(&g->waiter);
    open_tree(g);
    for (int i = 0; i < 500; i++)
        model_step(&g->model, g->tree, &g->rng, &MIX, 20);
    harness_checkpoint(g->tree, ++g->index);
    btree_close(g->tree);
    open_tree(g);
}

static void take_reads(struct rig *g) {
    for (struct btree_read *r; (r = btree_read_take(g->pool)) != NULL;)
        g->taken[g->taken_count++] = r;
}

static void finish_read(struct rig *g, size_t i) {
    struct btree_read *r = g->taken[i];
    g->taken[i] = g->taken[--g->taken_count];
    btree_read_run(r);
    btree_read_done(r);
}

static void finish_reads(struct rig *g) {
    for (take_reads(g); g->taken_count > 0; take_reads(g))
        finish_read(g, 0);
}

static void stop_rig(struct rig *g) {
    btree_waiter_reset(&g->waiter);
    btree_close(g->tree);
    finish_reads(g);
    btree_pool_free(g->pool);
    model_deinit(&g->model);
    sim_fs_free(g->fs);
}

static void enter(struct rig *g, struct btree_waiter *w) {
    g->reads_at_enter = sim_fs_counters(g->fs)->reads;
    assert_null(btree_pool_set_waiter(g->pool, w));
}

static tc_err leave(struct rig *g, tc_err err) {
    (void)btree_pool_set_waiter(g->pool, NULL);
    assert_int_equal(sim_fs_counters(g->fs)->reads, g->reads_at_enter);
    return err;
}

static tc_err try_get(struct rig *g, struct btree_waiter *w, size_t item) {
    struct tc_slice value;
    enter(g, w);
    tc_err err = leave(g, btree_get(g->tree, tc_buf_slice(&g->model.items[item].key), &value));
    if (err == TC_OK)
        assert_true(tc_slice_eq(value, tc_buf_slice(&g->model.items[item].value)));
    return err;
}

static tc_err get(struct rig *g, size_t item) {
    tc_err err = try_get(g, &g->waiter, item);
    for (int n = 0; err == TC_EPENDING && n < ROUNDS_MAX; n++) {
        finish_reads(g);
        assert_ptr_equal(btree_pool_next_ready(g->pool), &g->waiter);
        err = try_get(g, &g->waiter, item);
    }
    return err;
}

/* Let reads end in any order while blocking writes and checkpoints free and reuse their pages. */
static void disturb(struct rig *g) {
    take_reads(g);
    for (uint64_t n = tc_prng_below(&g->rng, 3); n > 0; n--)
        model_step(&g->model, g->tree, &g->rng, &MIX, 2);
    if (tc_prng_chance(&g->rng, 1, 4))
        harness_checkpoint(g->tree, ++g->index);
    for (int i = 0; i < 2 && tc_prng_chance(&g->rng, 1, 4); i++)
        btree_unload_if_idle(g->tree);
    if (g->taken_count > 0)
        finish_read(g, tc_prng_below(&g->rng, g->taken_count));
}

static void step_cursor(struct rig *g, struct btree_cursor *c, struct tc_buf *last) {
    struct tc_slice value = TC_SLICE_EMPTY;
    tc_err err = TC_EPENDING;
    for (int n = 0; err == TC_EPENDING && n < ROUNDS_MAX; n++) {
        disturb(g);
        enter(g, &g->waiter);
        err = leave(g, last->len ? btree_cursor_next(c)
                                 : btree_cursor_seek(c, BTREE_GE, TC_SLICE_EMPTY));
    }
    tc_buf_append_u8(last, 0);
    size_t at = model_find(&g->model, tc_slice(last->data, last->len == 1 ? 0 : last->len));
    tc_buf_clear(last);
    assert_int_equal(err, at < g->model.count ? TC_OK : TC_EEND);
    if (err == TC_EEND)
        return;
    assert_true(tc_slice_eq(tc_buf_slice(&c->key), tc_buf_slice(&g->model.items[at].key)));
    tc_buf_append_slice(last, tc_buf_slice(&c->key));
    enter(g, &g->waiter);
    if (leave(g, btree_cursor_value(c, &value)) != TC_EPENDING)
        assert_true(tc_slice_eq(value, tc_buf_slice(&g->model.items[at].value)));
    btree_waiter_unpin(&g->waiter);
}

static void cursor_keeps_its_place_while_the_tree_changes(void **state) {
    (void)state;
    for (uint64_t seed = 1; seed <= 3; seed++) {
        struct rig g;
        struct btree_cursor c;
        struct tc_buf last = {0};
        start_rig(&g, seed);
        g.waiter.ahead = 4;
        btree_cursor_init(&c, g.tree);
        do
            step_cursor(&g, &c, &last);
        while (last.len > 0);
        btree_cursor_deinit(&c);
        tc_buf_deinit(&last);
        finish_reads(&g);
        model_assert_equal(&g.model, g.tree);
        stop_rig(&g);
    }
}

static void waiters_share_a_read(void **state) {
    struct rig g;
    struct btree_waiter other;
    (void)state;
    start_rig(&g, 1);
    btree_waiter_init(&other);
    assert_int_equal(try_get(&g, &g.waiter, 0), TC_EPENDING);
    assert_int_equal(try_get(&g, &other, 0), TC_EPENDING);
    assert_int_equal(btree_pool_stats(g.pool).queued_reads, 1);
    finish_reads(&g);
    assert_ptr_equal(btree_pool_next_ready(g.pool), &g.waiter);
    assert_ptr_equal(btree_pool_next_ready(g.pool), &other);
    assert_int_equal(get(&g, 0), TC_OK);
    assert_true(btree_pool_stats(g.pool).pinned_bytes > 0);
    btree_waiter_reset(&other);
    btree_waiter_reset(&g.waiter);
    assert_int_equal(btree_pool_stats(g.pool).pinned_bytes, 0);
    stop_rig(&g);
}

static void failed_read_is_reported_by_the_repeated_call(void **state) {
    struct rig g;
    (void)state;
    start_rig(&g, 2);
    struct sim_fault fault = {.kind = SIM_READ_ERROR, .hit_count = 1};
    assert_int_equal(sim_fs_fault(g.fs, &fault), TC_OK);
    assert_int_equal(get(&g, 0), TC_EIO);
    btree_waiter_reset(&g.waiter);
    assert_int_equal(get(&g, 0), TC_OK);
    uint64_t bytes = btree_stats(g.tree).file_bytes;
    for (uint64_t at = BTREE_SUPER_COUNT * BTREE_PAGE_BYTES; at < bytes; at += BTREE_PAGE_BYTES)
        assert_int_equal(sim_fs_flip(g.fs, TREE_PATH, at + 20, 1), TC_OK);
    assert_int_equal(get(&g, g.model.count - 1), TC_ECORRUPT);
    assert_string_equal(btree_last_damage(g.tree)->what, "page checksum mismatch");
    stop_rig(&g);
}

static void tree_closes_during_a_read(void **state) {
    struct rig g;
    (void)state;
    start_rig(&g, 3);
    assert_int_equal(get(&g, 0), TC_OK);
    assert_int_equal(try_get(&g, &g.waiter, g.model.count - 1), TC_EPENDING);
    take_reads(&g);
    btree_close(g.tree);
    g.tree = NULL;
    assert_ptr_equal(btree_pool_next_ready(g.pool), &g.waiter);
    assert_int_equal(sim_fs_open_files(g.fs), 1);
    finish_reads(&g);
    assert_int_equal(sim_fs_open_files(g.fs), 0);
    stop_rig(&g);
}

static void busy_share_leaves_readers_for_others(void **state) {
    struct rig g;
    struct btree_waiter busy;
    (void)state;
    start_rig(&g, 4);
    btree_waiter_init(&busy);
    busy.share = 1;
    for (int n = 0; btree_pool_stats(g.pool).queued_reads < READERS; n++) {
        assert_true(n < ROUNDS_MAX);
        finish_reads(&g);
        for (size_t i = 0; i < g.model.count * 3 / 4; i++)
            TC_IGNORE(try_get(&g, &busy, i));
    }
    take_reads(&g);
    assert_int_equal(g.taken_count, READERS * 3 / 4);
    assert_int_equal(try_get(&g, &g.waiter, g.model.count - 1), TC_EPENDING);
    take_reads(&g);
    finish_read(&g, g.taken_count - 1);
    assert_ptr_equal(btree_pool_next_ready(g.pool), &g.waiter);
    btree_waiter_reset(&busy);
    stop_rig(&g);
}

static tc_err prepare_deletes(struct rig *g, size_t first, size_t count) {
    for (size_t i = first; i < first + count; i++)
        TC_TRY(btree_prepare(g->tree, tc_buf_slice(&g->model.items[i].key), /* deletes= */ true));
    return TC_OK;
}

/* The deletes empty whole leaves, so that the puts land in their neighbors. */
static void prepared_writes_need_no_read(void **state) {
    enum {
        COUNT = 40
    };
    (void)state;
    for (uint64_t seed = 1; seed <= 6; seed++) {
        struct rig g;
        start_rig(&g, seed);
        const struct model_item *items = &g.model.items[50 + seed * 7];
        for (bool done = false; !done; finish_reads(&g)) {
            btree_pool_hold(g.pool);
            enter(&g, &g.waiter);
            done = prepare_deletes(&g, 50 + seed * 7, COUNT) == TC_OK;
            for (size_t i = 0; done && i < COUNT; i++)
                assert_int_equal(btree_delete(g.tree, tc_buf_slice(&items[i].key)), TC_OK);
            for (size_t i = 0; done && i < COUNT; i++)
                assert_int_equal(
                    btree_put(g.tree, tc_buf_slice(&items[i].key), tc_buf_slice(&items[i].value)),
                    TC_OK);
            (void)leave(&g, TC_OK);
            btree_pool_release(g.pool);
        }
        model_assert_equal(&g.model, g.tree);
        stop_rig(&g);
    }
}

int reads_main(void);
int reads_main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(cursor_keeps_its_place_while_the_tree_changes),
        cmocka_unit_test(waiters_share_a_read),
        cmocka_unit_test(failed_read_is_reported_by_the_repeated_call),
        cmocka_unit_test(tree_closes_during_a_read),
        cmocka_unit_test(busy_share_leaves_readers_for_others),
        cmocka_unit_test(prepared_writes_need_no_read),
    };
    return cmocka_run_group_tests_name("btree reads", tests, NULL, NULL);
}
