/* Encryption: rewriting outdated files, and the difference between damage and a wrong key. */
#include "harness.h"

#include "base/crc32c.h"
#include "engine/btree/format.h"

#define PLANTED TC_SLICE_LIT("planted-value")

static void put_planted(struct rig *r, size_t value_bytes) {
    struct tc_buf value = {0};
    while (value.len < value_bytes)
        tc_buf_append_slice(&value, PLANTED);
    rig_put(r, PLANTED, tc_buf_slice(&value));
    OK(lsm_checkpoint(r->tree, &(struct btree_stamp){.index = ++r->index, .blob = PLANTED}));
    tc_buf_deinit(&value);
}

/* Build a plain tree with the planted text in keys, values, the stamp and obsolete pages. */
static void build(struct rig *r, uint64_t seed, bool layered) {
    rig_init(r, seed, NULL);
    rig_close(r);
    r->runs_from_bytes = layered ? 1 : UINT32_MAX;
    r->rng = tc_prng(1);
    OK(rig_open(r));
    rig_build_layers(r, 40, 0);
    put_planted(r, 100);
    put_planted(r, 2 * BTREE_PAGE_BYTES);
}

static void read_file(struct rig *r, const char *path, struct tc_buf *out) {
    struct tc_file *f = NULL;
    uint64_t size = 0;
    OK(tc_fs_open(r->fs, path, TC_FS_READ_ONLY, &f));
    OK(tc_file_size(f, &size));
    OK(tc_file_read_at(f, 0, tc_buf_extend(out, size), size));
    tc_file_close(f);
}

static void write_at(struct rig *r, const char *path, uint64_t offset, struct tc_slice bytes) {
    struct tc_file *f = NULL;
    OK(tc_fs_open(r->fs, path, 0, &f));
    OK(tc_file_write_at(f, offset, bytes.data, bytes.len));
    tc_file_close(f);
}

static bool files_contain(struct rig *r, struct tc_slice text) {
    const struct rig_files files = rig_files(r);
    struct tc_buf all = {0};
    for (size_t i = 0; i < files.count; i++)
        read_file(r, files.paths[i], &all);
    const bool found = memmem(all.data, all.len, text.data, text.len) != NULL;
    tc_buf_deinit(&all);
    return found;
}

static void rotate_and_rewrite(struct rig *r) {
    rig_rotate(r);
    OK(rig_rewrite(r));
}

static void assert_needs_only_newest_key(struct rig *r) {
    assert_int_equal(lsm_key_generation(r->tree), crypto_ring_newest(r->ring));
    crypto_ring_drop_before(r->ring, crypto_ring_newest(r->ring));
    rig_close(r);
    sim_fs_crash(r->disk);
    OK(rig_open(r));
    assert_int_equal(lsm_durable_stamp(r->tree).index, r->index);
    rig_assert_equal(r->tree, &r->now);
    rig_assert_verified(r->tree);
    assert_false(files_contain(r, PLANTED));
}

/* ---- rewriting */

static void rewriting_leaves_no_plain_data_or_checksum(void **state) {
    (void)state;
    for (int layered = 0; layered < 2; layered++) {
        struct rig r;
        struct btree_sums sums;
        build(&r, 1, layered);
        model_sums(&r.now, &sums);
        const size_t file_count = rig_files(&r).count;
        assert_true(files_contain(&r, PLANTED) && files_contain(&r, tc_slice(&sums, sizeof sums)));
        for (uint32_t generation = 0; generation < 3; generation++) {
            rig_rotate(&r);
            assert_int_equal(lsm_key_generation(r.tree), generation);
            OK(rig_rewrite(&r));
            assert_needs_only_newest_key(&r);
            assert_false(files_contain(&r, tc_slice(&sums, sizeof sums)));
            assert_true(tc_slice_eq(lsm_durable_stamp(r.tree).blob, PLANTED));
            assert_int_equal(rig_files(&r).count, file_count);
        }
        put_planted(&r, BTREE_PAGE_BYTES);
        assert_needs_only_newest_key(&r);
        rig_deinit(&r);
    }
}

/* Its thread may have read the head just before a checkpoint replaced it. */
static void a_verification_keeps_the_key_of_the_head(void **state) {
    (void)state;
    struct rig r;
    struct lsm_verify *v = NULL;
    build(&r, 1, /* layered= */ true);
    rotate_and_rewrite(&r);
    rig_rotate(&r);
    for (struct lsm_merge *m = NULL; lsm_rewrite_begin(r.tree, UINT64_MAX, &m) == TC_OK;) {
        while (lsm_merge_continue(r.tree, m, /* abandon= */ false))
            lsm_merge_step(m, UINT32_MAX);
        OK(lsm_merge_end(r.tree, m));
    }
    OK(lsm_verify_begin(r.tree, &v));
    OK(rig_rewrite(&r));
    assert_int_equal(lsm_key_generation(r.tree), 1);
    lsm_verify_end(r.tree, v);
    assert_needs_only_newest_key(&r);
    rig_deinit(&r);
}

/* The trailer moves both limits: the one for a leaf cell, and the one for a run's last page. */
static void values_near_the_page_limits_survive(void **state) {
    (void)state;
    static uint8_t value[BTREE_PAGE_BYTES];
    struct rig r;
    memset(value, 'v', sizeof value);
    build(&r, 2, /* layered= */ false);
    for (int pass = 0; pass < 2; pass++) {
        for (size_t n = 0; n < 200; n++) {
            const size_t len = (n % 2 + 1) * BTREE_PAGE_BYTES / 2 - n / 2;
            rig_put(&r, tc_slice(&len, sizeof len), tc_slice(value, len));
        }
        rotate_and_rewrite(&r);
        assert_needs_only_newest_key(&r);
    }
    rig_deinit(&r);
}

static bool crash_during_rewrite(bool layered, uint64_t call) {
    struct rig r;
    build(&r, call, layered);
    rig_rotate(&r);
    sim_fs_crash_after(r.disk, call);
    tc_err err = rig_rewrite(&r);
    const bool crashed = sim_fs_is_down(r.disk);
    assert_true(crashed || err == TC_OK);
    rig_close(&r);
    sim_fs_crash(r.disk);
    OK(rig_open(&r));
    rig_sweep(&r);
    OK(rig_rewrite(&r));
    assert_needs_only_newest_key(&r);
    rig_deinit(&r);
    return crashed;
}

static void rewriting_resumes_after_a_crash_at_any_call(void **state) {
    (void)state;
    for (int layered = 0; layered < 2; layered++) {
        uint64_t call = 0;
        while (crash_during_rewrite(layered, call))
            call++;
        assert_true(call >= 8);
    }
}

static void writes_during_the_copy_of_a_small_tree_are_kept(void **state) {
    (void)state;
    struct rig r;
    struct lsm_merge *m = NULL;
    build(&r, 3, /* layered= */ false);
    rig_rotate(&r);
    assert_int_equal(lsm_rewrite_begin(r.tree, BTREE_PAGE_BYTES, &m), TC_EFULL);
    OK(lsm_rewrite_begin(r.tree, UINT64_MAX, &m));
    rig_delete(&r, PLANTED);
    rig_write(&r, 20, 0);
    assert_int_equal(rig_checkpoint(&r), TC_EBUSY);
    OK(rig_finish_merge(&r, m));
    OK(rig_checkpoint(&r));
    assert_needs_only_newest_key(&r);
    rig_deinit(&r);
}

static void constant_writes_do_not_starve_a_rewrite(void **state) {
    (void)state;
    struct rig r;
    struct lsm_merge *m = NULL;
    build(&r, 4, /* layered= */ false);
    rig_rotate(&r);
    for (int i = 0; i < 5; i++) {
        rig_write(&r, 1, 0);
        if (lsm_rewrite_begin(r.tree, UINT64_MAX, &m) == TC_OK)
            OK(rig_finish_merge(&r, m));
        OK(rig_checkpoint(&r));
    }
    assert_needs_only_newest_key(&r);
    rig_deinit(&r);
}

static void snapshot_keeps_its_generation_in_use(void **state) {
    (void)state;
    struct rig r;
    struct lsm_snapshot *snap = NULL;
    build(&r, 5, /* layered= */ false);
    rotate_and_rewrite(&r);
    OK(lsm_snapshot_pin(r.tree, &snap));
    rotate_and_rewrite(&r);
    assert_int_equal(lsm_key_generation(r.tree), 1);
    rig_assert_snapshot(snap, &r.now);
    lsm_snapshot_unpin(r.tree, snap);
    assert_needs_only_newest_key(&r);
    rig_deinit(&r);
}

/* ---- wrong keys */

/* The ring's backup can decrypt the previous checkpoint of a small tree, but not the newest one. */
static void missing_key_changes_nothing_and_opens_no_older_state(void **state) {
    (void)state;
    for (int layered = 0; layered < 2; layered++) {
        struct rig r;
        build(&r, 6, layered);
        rotate_and_rewrite(&r);
        struct crypto_ring *right = r.ring;
        struct crypto_ring *wrong[] = {NULL, crypto_ring_copy(right),
                                       crypto_ring_new(CRYPTO_RING_STORE, crypto_random_system())};
        rig_rotate(&r);
        put_planted(&r, 1);
        rig_close(&r);
        const uint64_t written_bytes = sim_fs_counters(r.disk)->written_bytes;
        for (size_t i = 0; i < sizeof wrong / sizeof wrong[0]; i++) {
            r.ring = wrong[i];
            assert_int_equal(rig_open(&r), TC_EKEY);
            crypto_ring_free(wrong[i]);
        }
        assert_int_equal(sim_fs_counters(r.disk)->written_bytes, written_bytes);
        r.ring = right;
        OK(rig_open(&r));
        rig_assert_equal(r.tree, &r.now);
        rig_deinit(&r);
    }
}

static void page_without_its_key_is_not_damage(void **state) {
    (void)state;
    struct rig r;
    struct tc_slice value;
    struct lsm_verify *v = NULL;
    build(&r, 7, /* layered= */ false);
    rotate_and_rewrite(&r);
    rig_rotate(&r);
    OK(rig_checkpoint(&r));
    crypto_ring_drop_before(r.ring, 2);
    assert_int_equal(lsm_get(r.tree, PLANTED, &value), TC_EKEY);
    assert_int_equal(rig_rewrite(&r), TC_EKEY);
    OK(lsm_verify_begin(r.tree, &v));
    assert_int_equal(lsm_verify_step(v, UINT32_MAX, NULL, NULL), TC_EKEY);
    assert_int_equal(lsm_verify_result(v).bad_count, 0);
    lsm_verify_end(r.tree, v);
    assert_null(lsm_last_damage(r.tree));
    rig_deinit(&r);
}

static void superblock_is_repaired_only_if_its_checksum_is_wrong(void **state) {
    (void)state;
    static const size_t offsets[] = {offsetof(struct btree_super, gen),
                                     offsetof(struct btree_super, index), BTREE_PAGE_BYTES - 1};
    struct rig r;
    build(&r, 8, /* layered= */ false);
    rotate_and_rewrite(&r);
    for (size_t i = 0; i < sizeof offsets / sizeof offsets[0]; i++) {
        struct tc_buf file = {0};
        rig_close(&r);
        OK(sim_fs_flip(r.disk, TREE_PATH, offsets[i], 1));
        read_file(&r, TREE_PATH, &file);
        const uint32_t crc = tc_crc32c(0, file.data + sizeof crc, BTREE_PAGE_BYTES - sizeof crc);
        write_at(&r, TREE_PATH, 0, tc_slice(&crc, sizeof crc));
        assert_int_equal(rig_open(&r), TC_EKEY);
        write_at(&r, TREE_PATH, 0, tc_slice(file.data, sizeof crc));
        OK(rig_open(&r));
        assert_non_null(lsm_last_damage(r.tree));
        assert_needs_only_newest_key(&r);
        assert_null(lsm_last_damage(r.tree));
        tc_buf_deinit(&file);
    }
    rig_deinit(&r);
}

void random_rotations_match_model(void **state);

int keys_tests(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(rewriting_leaves_no_plain_data_or_checksum),
        cmocka_unit_test(a_verification_keeps_the_key_of_the_head),
        cmocka_unit_test(values_near_the_page_limits_survive),
        cmocka_unit_test(rewriting_resumes_after_a_crash_at_any_call),
        cmocka_unit_test(writes_during_the_copy_of_a_small_tree_are_kept),
        cmocka_unit_test(constant_writes_do_not_starve_a_rewrite),
        cmocka_unit_test(snapshot_keeps_its_generation_in_use),
        cmocka_unit_test(missing_key_changes_nothing_and_opens_no_older_state),
        cmocka_unit_test(page_without_its_key_is_not_damage),
        cmocka_unit_test(superblock_is_repaired_only_if_its_checksum_is_wrong),
        cmocka_unit_test(random_rotations_match_model),
    };
    return cmocka_run_group_tests_name("lsm keys", tests, NULL, NULL);
}
