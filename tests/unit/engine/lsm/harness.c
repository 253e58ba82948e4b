#include "harness.h"

#include <stdio.h>

const struct lsm_merge_limits RIG_ANY_MERGE = {.room_bytes = UINT64_MAX};

void rig_init(struct rig *r, uint64_t seed, const struct btree_pool_opts *pool) {
    *r = (struct rig){.disk = harness_fs(seed),
                      .path = TREE_PATH,
                      .pool = btree_pool_new(pool ? pool : &(struct btree_pool_opts){0}),
                      .mix = {.key_space = 2000, .key_bytes_max = 100, .value_bytes_max = 12000},
                      .rng = tc_prng(seed),
                      .runs_from_bytes = 1};
    r->fs = sim_fs_fs(r->disk);
    OK(rig_open(r));
}

void rig_deinit(struct rig *r) {
    rig_close(r);
    btree_pool_free(r->pool);
    crypto_ring_free(r->ring);
    model_deinit(&r->now);
    if (r->disk)
        sim_fs_free(r->disk);
}

tc_err rig_open(struct rig *r) {
    struct btree_opts o = {
        .group_id = 7, .pool = r->pool, .user = r, .keys = rig_keys(r), .create = r->index == 0};
    TC_TRY(lsm_open(r->fs, r->path, &o, &r->tree));
    if (r->runs_from_bytes > 0)
        lsm_allow_runs(r->tree, r->runs_from_bytes);
    return TC_OK;
}

void rig_close(struct rig *r) {
    lsm_close(r->tree);
    r->tree = NULL;
}

struct btree_keys rig_keys(const struct rig *r) {
    return r->ring ? (struct btree_keys){r->ring, crypto_random_system()} : harness_keys();
}

void rig_rotate(struct rig *r) {
    if (r->ring)
        OK(crypto_ring_rotate(r->ring, crypto_random_system()));
    else
        r->ring = crypto_ring_new(CRYPTO_RING_STORE, crypto_random_system());
    const struct btree_keys keys = rig_keys(r);
    lsm_set_keys(r->tree, &keys);
}

/* ---- writing */

void rig_put(struct rig *r, struct tc_slice key, struct tc_slice value) {
    OK(lsm_put(r->tree, key, value));
    model_put(&r->now, key, value);
}

void rig_delete(struct rig *r, struct tc_slice key) {
    assert_int_equal(lsm_delete(r->tree, key), model_delete(&r->now, key) ? TC_OK : TC_ENOTFOUND);
}

void rig_write(struct rig *r, uint32_t count, uint32_t delete_percent) {
    struct tc_buf key = {0}, value = {0};
    for (uint32_t i = 0; i < count; i++) {
        model_key((uint32_t)tc_prng_below(&r->rng, r->mix.key_space), &r->mix, &key);
        model_value(&r->rng, &r->mix, &value);
        if (tc_prng_chance(&r->rng, delete_percent, 100))
            rig_delete(r, tc_buf_slice(&key));
        else
            rig_put(r, tc_buf_slice(&key), tc_buf_slice(&value));
    }
    tc_buf_deinit(&key);
    tc_buf_deinit(&value);
}

void rig_put_range(struct rig *r, uint64_t from, uint64_t to, size_t value_bytes) {
    static const uint8_t value[1000] = {1};
    for (uint64_t n = from; n < to; n++) {
        uint64_t key = __builtin_bswap64(n);
        rig_put(r, tc_slice(&key, sizeof key), tc_slice(value, value_bytes));
    }
}

void rig_delete_range(struct rig *r, uint64_t from, uint64_t to) {
    for (uint64_t n = to; n-- > from;) {
        uint64_t key = __builtin_bswap64(n);
        rig_delete(r, tc_slice(&key, sizeof key));
    }
}

tc_err rig_checkpoint(struct rig *r) {
    r->index++;
    struct btree_stamp stamp = {.index = r->index, .blob = tc_slice(&r->index, sizeof r->index)};
    return lsm_checkpoint(r->tree, &stamp);
}

tc_err rig_merge(struct rig *r, const struct lsm_merge_limits *limits) {
    struct lsm_merge *m = NULL;
    TC_TRY(lsm_merge_begin(r->tree, limits, &m));
    return rig_finish_merge(r, m);
}

tc_err rig_rewrite(struct rig *r) {
    tc_err err = TC_OK;
    while (err == TC_OK) {
        const struct btree_stamp stamp = lsm_durable_stamp(r->tree);
        struct lsm_merge *m = NULL;
        err = lsm_rewrite_begin(r->tree, UINT64_MAX, &m);
        if (err == TC_OK)
            err = rig_finish_merge(r, m);
        else if (err == TC_EBUSY)
            err = lsm_checkpoint(r->tree, &stamp);
    }
    return err == TC_EEND ? TC_OK : err;
}

tc_err rig_finish_merge(struct rig *r, struct lsm_merge *m) {
    do
        lsm_merge_step(m, 4);
    while (lsm_merge_continue(r->tree, m, false));
    return lsm_merge_end(r->tree, m);
}

void rig_merge_all(struct rig *r) {
    tc_err err = TC_OK;
    for (int i = 0; i <= LSM_RUNS_MAX && err == TC_OK; i++)
        err = rig_merge(r, &RIG_ANY_MERGE);
    assert_int_equal(err, TC_EEND);
}

void rig_build_layers(struct rig *r, uint32_t items, uint32_t runs) {
    rig_write(r, items, 0);
    OK(rig_checkpoint(r));
    rig_merge_all(r);
    assert_int_equal(lsm_run_count(r->tree), 0);
    for (uint32_t i = 0; i < runs; i++) {
        rig_write(r, 1, 0);
        rig_write(r, 5, 50);
        OK(rig_checkpoint(r));
    }
}

/* ---- checking */

static void assert_item(const struct model_item *item, struct tc_slice key, struct tc_slice value) {
    assert_true(tc_slice_eq(key, tc_buf_slice(&item->key)));
    assert_true(tc_slice_eq(value, tc_buf_slice(&item->value)));
}

static void assert_scan(struct lsm *t, const struct model *m, bool forward) {
    struct lsm_cursor c;
    lsm_cursor_init(&c, t);
    tc_err err = forward ? lsm_cursor_seek(&c, BTREE_GE, TC_SLICE_EMPTY) : lsm_cursor_last(&c);
    for (size_t n = 0; n < m->count; n++) {
        struct tc_slice value;
        OK(err);
        OK(lsm_cursor_value(&c, &value));
        assert_item(&m->items[forward ? n : m->count - 1 - n], tc_buf_slice(&c.key), value);
        err = forward ? lsm_cursor_next(&c) : lsm_cursor_prev(&c);
    }
    assert_int_equal(err, TC_EEND);
    lsm_cursor_deinit(&c);
}

void rig_assert_equal(struct lsm *t, const struct model *m) {
    struct btree_sums expected, actual;
    uint64_t bytes = 0;
    model_sums(m, &expected);
    OK(lsm_reload(t));
    lsm_sums(t, &actual);
    assert_true(memcmp(&expected, &actual, sizeof actual) == 0);
    assert_scan(t, m, true);
    assert_scan(t, m, false);
    for (size_t i = 0; i < m->count; i++) {
        struct tc_slice key = tc_buf_slice(&m->items[i].key), value;
        OK(lsm_get(t, key, &value));
        assert_item(&m->items[i], key, value);
        bytes += key.len + value.len;
    }
    assert_int_equal(lsm_stats(t).item_count, m->count);
    assert_int_equal(lsm_stats(t).item_bytes, bytes);
}

void rig_assert_snapshot(struct lsm_snapshot *s, const struct model *m) {
    struct tc_slice key, value;
    assert_int_equal(lsm_snapshot_item_count(s), m->count);
    for (size_t from = 0; from <= m->count / 2; from += m->count / 2 + (m->count < 2)) {
        OK(lsm_snapshot_seek(s, from > 0 ? tc_buf_slice(&m->items[from].key) : TC_SLICE_EMPTY));
        for (size_t i = from; i < m->count; i++) {
            OK(lsm_snapshot_next(s, &key, &value));
            assert_item(&m->items[i], key, value);
        }
        assert_int_equal(lsm_snapshot_next(s, &key, &value), TC_EEND);
    }
}

struct btree_verify_result rig_verify(struct lsm *t) {
    struct lsm_verify *v = NULL;
    tc_err err = lsm_verify_begin(t, &v);
    while (err == TC_OK)
        err = lsm_verify_step(v, 3, NULL, NULL);
    assert_int_equal(err, TC_EEND);
    struct btree_verify_result result = lsm_verify_result(v);
    lsm_verify_end(t, v);
    return result;
}

void rig_assert_verified(struct lsm *t) {
    struct btree_verify_result result = rig_verify(t);
    assert_int_equal(result.bad_count, 0);
    assert_true(result.sums_equal);
}

/* ---- files */

static void note_file(void *user, const char *name) {
    struct rig_files *f = user;
    assert_true(f->count < sizeof f->paths / sizeof f->paths[0]);
    (void)snprintf(f->paths[f->count++], sizeof f->paths[0], "d/%s", name);
}

struct rig_files rig_files(struct rig *r) {
    struct rig_files files = {0};
    OK(tc_fs_list(r->fs, "d", note_file, &files));
    for (size_t i = 0; i < files.count; i++) {
        struct tc_file *f = NULL;
        uint64_t bytes = 0;
        OK(tc_fs_open(r->fs, files.paths[i], TC_FS_READ_ONLY, &f));
        OK(tc_file_size(f, &bytes));
        tc_file_close(f);
        files.bytes += bytes;
    }
    return files;
}

void rig_sweep(struct rig *r) {
    struct rig_files files = rig_files(r);
    OK(tc_fs_sync_dir(r->fs, "d"));
    for (size_t i = 0; i < files.count; i++)
        if (!lsm_owns_file(r->tree, files.paths[i] + strlen(TREE_PATH)))
            OK(tc_fs_unlink(r->fs, files.paths[i]));
}
