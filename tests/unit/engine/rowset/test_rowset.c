/* Compares a row set with an array, and tests its cost and its reaction to a bad disk. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>

#include <cmocka.h>

#include "base/prng.h"
#include "core/index/index_aux.h"
#include "core/key/key.h"
#include "engine/rowset/rowset.h"
#include "env/sim/sim.h"

enum {
    ITEMS = 150,
    KEYS = 3 * ITEMS + 2,
    SEEDS = 24,
    STEPS = 1000,
    VALUE_BYTES_MAX = 40000,
};

struct model_row {
    struct tc_buf key;
    enum rowset_kind kind;
    size_t value_at; /* the value is part of `noise` */
    size_t value_len;
};

struct rig {
    struct sim_fs *fs;
    struct rowset *set;
    struct tc_prng prng;
    struct model_row rows[KEYS]; /* sorted by key */
};

static uint8_t noise[2 * VALUE_BYTES_MAX];

static int by_key(const void *a, const void *b) {
    const struct model_row *x = a, *y = b;
    return tc_slice_cmp(tc_buf_slice(&x->key), tc_buf_slice(&y->key));
}

/* Items share hashes, so that keys have equal prefixes. Locks and expiry rows sort far from their
 * owners, and backfill rows have none. */
static void make_keys(struct rig *r) {
    for (size_t i = 0; i < ITEMS; i++) {
        struct tc_buf *item = &r->rows[3 * i].key;
        tc_buf_append_u64be(item, (i / 3) << 56);
        tc_buf_append_u8(item, 1);
        tc_buf_append(item, "aaa", i % 3);
        index_lock_key(tc_buf_slice(item), &r->rows[3 * i + 1].key);
        index_expiry_key(tc_prng_u64(&r->prng), tc_buf_slice(item), &r->rows[3 * i + 2].key);
    }
    index_backfill_key(1, &r->rows[KEYS - 2].key);
    index_backfill_key(2, &r->rows[KEYS - 1].key);
    qsort(r->rows, KEYS, sizeof r->rows[0], by_key);
}

static void rig_init(struct rig *r, uint64_t seed, struct rowset_opts opts) {
    *r = (struct rig){.fs = sim_fs_new(seed), .prng = tc_prng(seed)};
    for (size_t i = 0; i < sizeof noise; i++)
        noise[i] = (uint8_t)(i * i >> 5);
    make_keys(r);
    assert_int_equal(tc_fs_mkdir(sim_fs_fs(r->fs), "d"), TC_OK);
    assert_int_equal(rowset_new(sim_fs_fs(r->fs), "d/rows", &opts, &r->set), TC_OK);
}

static void rig_deinit(struct rig *r) {
    rowset_free(r->set);
    for (size_t i = 0; i < KEYS; i++)
        tc_buf_deinit(&r->rows[i].key);
    sim_fs_free(r->fs);
}

static size_t below(struct rig *r, size_t count) {
    return tc_prng_below(&r->prng, count);
}

static struct tc_slice key_at(const struct rig *r, size_t at) {
    return tc_buf_slice(&r->rows[at].key);
}

static tc_err put_random(struct rig *r, size_t at) {
    struct model_row *m = &r->rows[at];
    m->kind = (enum rowset_kind)below(r, 3);
    m->value_at = below(r, VALUE_BYTES_MAX);
    m->value_len = m->kind == ROWSET_DELETED ? 0 : below(r, below(r, 50) ? 300 : VALUE_BYTES_MAX);
    return rowset_put(r->set, &(struct rowset_row){.key = key_at(r, at),
                                                   .value = {noise + m->value_at, m->value_len},
                                                   .kind = m->kind});
}

static struct tc_slice random_bound(struct rig *r) {
    return below(r, 8) ? index_key_owner(key_at(r, below(r, KEYS))) : TC_SLICE_EMPTY;
}

static tc_err drop_random(struct rig *r) {
    const struct tc_slice start = random_bound(r), end = random_bound(r);
    for (size_t i = 0; i < KEYS; i++) {
        const struct tc_slice owner = index_key_owner(key_at(r, i));
        if (owner.len > 0 && key_in_range(owner, start, end))
            r->rows[i].kind = ROWSET_DELETED;
    }
    return rowset_drop(r->set, start, end);
}

/* Read up to `count` rows from the key at position `at`. Returns only errors of the disk. */
static tc_err expect_rows(struct rig *r, size_t at, size_t count) {
    struct rowset_row row;
    bool inclusive = at == 0 || below(r, 2);
    tc_err err = inclusive ? rowset_seek(r->set, key_at(r, at), &row)
                           : rowset_next(r->set, key_at(r, at++), &row);
    for (; count > 0 && (err == TC_OK || err == TC_EEND); count--, at++) {
        while (at < KEYS && r->rows[at].kind == ROWSET_DELETED)
            at++;
        assert_int_equal(err, at < KEYS ? TC_OK : TC_EEND);
        if (at == KEYS)
            break;
        const struct model_row *m = &r->rows[at];
        assert_true(tc_slice_eq(row.key, key_at(r, at)) && row.kind == m->kind);
        assert_true(tc_slice_eq(row.value, tc_slice(noise + m->value_at, m->value_len)));
        err = rowset_next(r->set, key_at(r, at), &row);
    }
    return err == TC_EEND ? TC_OK : err;
}

static tc_err random_step(struct rig *r) {
    size_t choice = below(r, 200), at = below(r, KEYS);
    if (choice == 0)
        return drop_random(r);
    if (choice == 1)
        return expect_rows(r, 0, KEYS + 1);
    if (choice < 6)
        return expect_rows(r, at, below(r, 20));
    for (; choice == 6 && at + 1 < KEYS; at++) /* sorted input extends a run */
        TC_TRY(put_random(r, at));
    return put_random(r, at);
}

static struct rowset_opts options_of(uint64_t seed) {
    return (struct rowset_opts){.buffer_bytes = (size_t)64 << seed % 12, .runs_max = 8 + seed % 9};
}

static void random_operations_match_a_model(void **state) {
    (void)state;
    for (uint64_t seed = 1; seed <= SEEDS; seed++) {
        struct rig r;
        rig_init(&r, seed, options_of(seed));
        for (int step = 0; step < STEPS; step++)
            assert_int_equal(random_step(&r), TC_OK);
        assert_int_equal(expect_rows(&r, 0, KEYS + 1), TC_OK);
        rig_deinit(&r);
    }
}

/* Every result is either correct or an error, and an error is permanent. */
static void a_bad_disk_never_yields_wrong_rows(void **state) {
    (void)state;
    static const enum sim_fault_kind kinds[] = {SIM_READ_ERROR, SIM_WRITE_ERROR, SIM_MISDIRECT,
                                                SIM_FULL};
    size_t failures[4] = {0};
    for (uint64_t seed = 1; seed <= SEEDS; seed++) {
        struct rig r;
        rig_init(&r, seed, options_of(seed / 4 % 8));
        const struct sim_fault fault = {
            .kind = kinds[seed % 4], .skip_count = below(&r, 50), .hit_count = 1};
        assert_int_equal(sim_fs_fault(r.fs, &fault), TC_OK);
        tc_err err = TC_OK;
        for (int step = 0; step < STEPS && err == TC_OK; step++)
            err = random_step(&r);
        if (err != TC_OK) {
            assert_int_equal(err, fault.kind == SIM_FULL ? TC_EFULL : TC_EIO);
            assert_int_equal(expect_rows(&r, 0, 1), err);
            assert_int_equal(put_random(&r, 0), err);
            failures[seed % 4]++;
        }
        rig_deinit(&r);
    }
    for (size_t i = 0; i < 4; i++)
        assert_true(failures[i] > 0);
}

static struct tc_slice number_key(uint64_t number, struct tc_buf *key) {
    tc_buf_clear(key);
    tc_buf_append_u64be(key, number);
    return tc_buf_slice(key);
}

/* Write `count` rows whose numbers advance by `step`, and return the bytes of the rows. */
static uint64_t fill(struct rig *r, uint64_t count, uint64_t step) {
    struct tc_buf key = {0};
    for (uint64_t i = 0; i < count; i++) {
        const struct rowset_row row = {number_key(1 + i * step % count, &key), tc_slice(noise, 500),
                                       ROWSET_VALUE};
        assert_int_equal(rowset_put(r->set, &row), TC_OK);
    }
    assert_int_equal(rowset_flush(r->set), TC_OK);
    tc_buf_deinit(&key);
    return count * (8 + 500);
}

static void each_row_is_written_about_once(void **state) {
    (void)state;
    struct rig r;
    struct tc_file *file = NULL;
    rig_init(&r, 1, (struct rowset_opts){0});
    (void)fill(&r, 1000, 7);
    assert_int_equal(sim_fs_open_files(r.fs), 0); /* a small set stays in memory */
    rig_deinit(&r);
    rig_init(&r, 1, (struct rowset_opts){.buffer_bytes = 64 << 10});
    uint64_t bytes = fill(&r, 20000, 7919);
    assert_in_range(sim_fs_counters(r.fs)->written_bytes, bytes * 98 / 100, bytes * 102 / 100);
    assert_int_equal(tc_fs_open(sim_fs_fs(r.fs), "d/rows", 0, &file), TC_ENOTFOUND);
    rig_deinit(&r);
}

/* The run has more blocks than fences, and would need more than runs_max buffers. */
static void sorted_rows_form_one_run_that_can_be_searched(void **state) {
    (void)state;
    struct rig r;
    struct tc_buf key = {0};
    struct rowset_row row;
    rig_init(&r, 1, (struct rowset_opts){.buffer_bytes = 64 << 10, .runs_max = 8});
    uint64_t bytes = fill(&r, 20000, 1);
    assert_true(sim_fs_counters(r.fs)->written_bytes < bytes * 102 / 100);
    for (uint64_t number = 1; number <= 20000; number += 97) {
        uint64_t before = sim_fs_counters(r.fs)->read_bytes;
        assert_int_equal(rowset_seek(r.set, number_key(number, &key), &row), TC_OK);
        assert_true(tc_slice_eq(row.key, tc_buf_slice(&key)));
        assert_true(sim_fs_counters(r.fs)->read_bytes - before < bytes / 50);
    }
    tc_buf_deinit(&key);
    rig_deinit(&r);
}

static void the_file_reveals_no_row(void **state) {
    (void)state;
    static uint8_t bytes[256 << 10];
    struct rig r;
    struct tc_file *file = NULL;
    rig_init(&r, 1, (struct rowset_opts){.buffer_bytes = 64 << 10});
    assert_int_equal(tc_fs_open(sim_fs_fs(r.fs), "d/rows", TC_FS_CREATE, &file), TC_OK);
    (void)fill(&r, 1000, 7);
    assert_int_equal(tc_file_read_at(file, 0, bytes, sizeof bytes), TC_OK);
    assert_null(memmem(bytes, sizeof bytes, noise, 16));
    tc_file_close(file);
    rig_deinit(&r);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(random_operations_match_a_model),
        cmocka_unit_test(a_bad_disk_never_yields_wrong_rows),
        cmocka_unit_test(the_file_reveals_no_row),
        cmocka_unit_test(each_row_is_written_about_once),
        cmocka_unit_test(sorted_rows_form_one_run_that_can_be_searched),
    };
    return cmocka_run_group_tests_name("rowset", tests, NULL, NULL);
}
