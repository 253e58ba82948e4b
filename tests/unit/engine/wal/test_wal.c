/* Tests the WAL against a model, on a simulated disk with crashes, torn writes and I/O errors. */
#include "rig.h"

#include "base/crc32c.h"
#include "engine/wal/fetch.h"
#include "engine/wal/private.h"

static void test_crashes(void **state) {
    (void)state;
    for (uint64_t seed = 1; seed <= 60; seed++) {
        struct rig *r = rig_new(seed);
        for (int life = 0; life < 8; life++) {
            if (tc_prng_chance(&r->prng, 2, 3))
                sim_fs_crash_after(r->disk, tc_prng_below(&r->prng, 120));
            rig_run(r, 150);
            rig_crash_and_check(r);
        }
        rig_free(r);
    }
}

static void test_runs_for_long_in_little_space(void **state) {
    (void)state;
    struct rig *r = rig_new(9);
    for (int life = 0; life < 12; life++) {
        assert_true(rig_run(r, 400));
        assert_true(rig_write_batch(r));
        rig_free_space(r);
        model_check(&r->model, r->wal, /* may_fault= */ false);
        rig_crash_and_check(r);
        if (r->model.count > MODEL_OPS_MAX / 2) {
            rig_free(r);
            r = rig_new((uint64_t)life + 100);
        }
    }
    assert_true(wal_space(r->wal).used_bytes <= wal_space(r->wal).max_bytes);
    rig_free(r);
}

static void test_restarts_use_no_space(void **state) {
    (void)state;
    struct rig *r = rig_new(4);
    rig_run(r, 60);
    assert_true(rig_write_batch(r));
    uint64_t before = wal_space(r->wal).used_bytes;
    for (int i = 0; i < 30; i++)
        rig_crash_and_check(r);
    assert_true(wal_space(r->wal).used_bytes <= before);
    rig_free(r);
}

/* Use up segments: each restart and write starts a new one, and entry 1 keeps the oldest from being
 * reused. Returns the next index. */
static uint64_t use_segments_by_restarts(struct rig *r, uint64_t count) {
    uint64_t idx = 1;
    for (; idx <= count; idx++) {
        struct wal_record rec = {.group_id = 1, .idx = idx, .type = 1};
        uint64_t lsn = 0;
        OK(wal_append(r->wal, &rec, NULL, /* urgent= */ true, &lsn));
        OK(wal_flush(r->wal));
        wal_close(r->wal);
        rig_reopen(r);
    }
    return idx;
}

static void test_last_unused_segment_is_not_prepared(void **state) {
    (void)state;
    struct rig *r = rig_new(21);
    uint64_t lsn = 0, idx = use_segments_by_restarts(r, r->wal->slot_count - 1);
    struct wal_record rec = {.group_id = 1, .idx = idx, .type = 1};
    OK(wal_append(r->wal, &rec, NULL, /* urgent= */ true, &lsn));
    assert_null(wal_prepare_take(r->wal));
    OK(wal_flush(r->wal));
    rig_free(r);
}

/* After the segment size is raised, a batch must not go into a smaller, recycled segment. */
static void test_segment_size_may_grow_across_a_restart(void **state) {
    (void)state;
    struct rig *r = rig_new(22);
    uint64_t idx = 1;
    for (; idx <= 80; idx++) {
        rig_append_one(r, 1, idx, 100);
        assert_true(rig_write_batch(r));
        if (idx == 60) /* frees three segments, of which only one is reused */
            model_trim(&r->model, r->wal, 1, idx);
    }
    wal_close(r->wal);

    struct wal_options o = rig_options(r);
    o.segment_bytes *= 4;
    o.max_bytes *= 4;
    OK(wal_open(sim_fs_fs(r->disk), "d", &o, &r->wal));
    rig_append_one(r, 1, idx, 2 * SEGMENT);
    assert_true(rig_write_batch(r));
    assert_int_equal(wal__current(r->wal)->size_bytes, o.segment_bytes);
    wal_close(r->wal);

    OK(wal_open(sim_fs_fs(r->disk), "d", &o, &r->wal));
    assert_false(wal_report(r->wal)->identity_lost);
    model_check(&r->model, r->wal, /* may_fault= */ false);
    rig_free(r);
}

static void assert_rest_is_zero(const struct wal_slot *s) {
    static const uint8_t zeros[SEGMENT];
    alignas(WAL_BLOCK_BYTES) static uint8_t rest[SEGMENT];
    assert_non_null(s);
    size_t len = (size_t)(s->size_bytes - s->append_offset);
    OK(tc_file_read_at(s->file, s->append_offset, rest, len));
    assert_memory_equal(rest, zeros, len);
}

/* With no unused segment, the log continues in its newest one, even after a torn batch. */
static void test_a_full_log_takes_urgent_records_after_a_restart(void **state) {
    (void)state;
    struct tc_blob *body = tc_blob_new(9000);
    memset(body->data, 't', body->len);
    for (uint64_t seed = 0; seed < 40; seed++) {
        struct rig *r = rig_new(seed);
        uint64_t lsn = 0, idx = use_segments_by_restarts(r, r->wal->slot_count + 2);
        struct wal_record torn = {
            .group_id = 1, .idx = idx, .type = 1, .body_crc = tc_crc32c(0, body->data, body->len)};
        OK(wal_append(r->wal, &torn, body, /* urgent= */ true, &lsn));
        sim_fs_crash_after(r->disk, 0);
        assert_false(rig_write_batch(r));
        for (int life = 0; life < 3; life++) {
            wal_close(r->wal);
            sim_fs_crash(r->disk);
            rig_reopen(r);
            const struct wal_report *report = wal_report(r->wal);
            assert_false(report->identity_lost);
            assert_int_equal(report->faulty_count, 0);
            assert_in_range(report->durable_lsn, life == 0 ? lsn - 1 : lsn, lsn);
            assert_rest_is_zero(wal__current(r->wal));
            struct wal_record rec = {.group_id = 1, .idx = report->durable_lsn + 1, .type = 1};
            OK(wal_append(r->wal, &rec, NULL, /* urgent= */ true, &lsn));
            OK(wal_flush(r->wal));
        }
        rig_free(r);
    }
    tc_blob_unref(body);
}

/* For every n, fail the n-th write or sync. The log must fail permanently, and a restart must
 * recover every acknowledged record. */
static void test_fault_sweep(void **state) {
    (void)state;
    for (int kind = SIM_WRITE_ERROR; kind <= SIM_SYNC_ERROR; kind++) {
        bool hit = true;
        for (uint64_t n = 0; hit; n++) {
            struct rig *r = rig_new(n);
            OK(sim_fs_fault(r->disk, &(struct sim_fault){.kind = (enum sim_fault_kind)kind,
                                                         .path_part = "d/seg",
                                                         .skip_count = n,
                                                         .hit_count = 1}));
            bool ok = rig_run(r, 120);
            hit = sim_fs_counters(r->disk)->faults_hit > 0;
            assert_true(hit || ok);
            if (!ok) {
                struct tc_blob *none = NULL;
                uint64_t lsn = 0;
                struct wal_record rec = {.group_id = 1, .idx = 1, .type = 1};
                assert_int_equal(wal_append(r->wal, &rec, none, true, &lsn), TC_EIO);
                assert_int_equal(wal_forget(r->wal, 1, &lsn), TC_EIO);
                assert_null(wal_batch_take(r->wal));
            }
            rig_crash_and_check(r);
            rig_free(r);
        }
    }
}

static void test_invalid_appends_are_rejected(void **state) {
    (void)state;
    struct rig *r = rig_new(1);
    struct wal_record rec = {.group_id = 1, .idx = 1, .type = 1};
    uint64_t lsn = 0;
    struct wal_record bad = rec;
    bad.type = WAL_FRAME_HEAD;
    assert_int_equal(wal_append(r->wal, &bad, NULL, false, &lsn), TC_EINVAL);
    bad = rec;
    bad.flags = 0x4000;
    assert_int_equal(wal_append(r->wal, &bad, NULL, false, &lsn), TC_EINVAL);
    bad = rec;
    bad.idx = 0;
    assert_int_equal(wal_append(r->wal, &bad, NULL, false, &lsn), TC_EINVAL);
    bad = rec;
    bad.flags = WAL_IN_PLACE;
    assert_int_equal(wal_append(r->wal, &bad, NULL, false, &lsn), TC_ENOTFOUND);
    struct tc_blob *big = tc_blob_new(SEGMENT);
    assert_int_equal(wal_append(r->wal, &rec, big, false, &lsn), TC_EINVAL);
    tc_blob_unref(big);
    struct tc_blob *none = NULL;
    assert_int_equal(wal_read(r->wal, 1, 1, &none), TC_ENOTFOUND);
    assert_int_equal(wal_forget(r->wal, 1, &lsn), TC_ENOTFOUND);
    for (uint64_t i = 1; i < 10; i++)
        rig_append_one(r, 2, i, 4000);
    struct model_op op = {.kind = MODEL_ENTRY, .group_id = 2, .idx = 10, .len = 4000, .type = 1};
    assert_int_equal(model_append(&r->model, r->wal, &op), TC_EBUSY);
    struct wal_batch *b = wal_batch_take(r->wal);
    assert_non_null(b);
    rig_append_one(r, 2, 10, 50);
    assert_null(wal_batch_take(r->wal));
    OK(wal_batch_done(r->wal, b, wal_batch_write(b), &lsn));
    OK(wal_flush(r->wal));
    rec.group_id = 2;
    rec.idx = 11;
    rec.body_crc = 5;
    OK(wal_append(r->wal, &rec, NULL, false, &lsn));
    assert_int_equal(wal_flush(r->wal), TC_EIO);
    rig_free(r);
}

/* Urgent records that exceed one batch are written in later batches, and all are recovered. */
static void test_urgent_records_fill_batch_after_batch(void **state) {
    (void)state;
    struct rig *r = rig_new(19);
    struct tc_blob *body = tc_blob_new(4000);
    memset(body->data, 'u', body->len);
    struct wal_record rec = {
        .group_id = 3, .type = 1, .body_crc = tc_crc32c(0, body->data, body->len)};
    uint64_t lsn = 0, durable = 0;
    for (rec.idx = 1; rec.idx <= 40; rec.idx++)
        OK(wal_append(r->wal, &rec, body, /* urgent= */ true, &lsn));
    assert_int_equal(wal_append(r->wal, &rec, body, /* urgent= */ false, &lsn), TC_EBUSY);
    int batches = 0;
    for (struct wal_batch *b; (b = wal_batch_take(r->wal)) != NULL; batches++) {
        uint64_t before = durable;
        OK(wal_batch_done(r->wal, b, wal_batch_write(b), &durable));
        assert_in_range(durable - before, 1, 10); /* a batch holds 40 KiB */
    }
    assert_in_range(batches, 4, 8);
    assert_int_equal(durable, wal_last_lsn(r->wal));
    wal_close(r->wal);
    rig_reopen(r);
    struct wal_group g;
    assert_true(wal_group(r->wal, 3, &g));
    assert_int_equal(g.first_idx, 1);
    assert_int_equal(g.last_idx, 40);
    assert_int_equal(g.faulty_count, 0);
    tc_blob_unref(body);
    rig_free(r);
}

static void test_only_large_durable_entries_are_evicted(void **state) {
    (void)state;
    struct rig *r = rig_new(1);
    struct tc_blob *body = NULL;
    (void)rig_append_one(r, 1, 1, 100);
    (void)rig_append_one(r, 1, 2, 17000);
    wal_evict_large(r->wal, 1, 2);
    assert_true(rig_write_batch(r));
    wal_evict_large(r->wal, 1, 1);
    assert_false(wal_read_blocks(r->wal, 1, 2));
    wal_evict_large(r->wal, 1, 3);
    assert_false(wal_read_blocks(r->wal, 1, 1));
    assert_true(wal_read_blocks(r->wal, 1, 2));
    assert_int_equal(wal_read(r->wal, 1, 2, &body), TC_OK);
    assert_int_equal(body->len, 17000);
    tc_blob_unref(body);
    rig_free(r);
}

/* An old entry of an idle group must not make the cache ring grow with a busy group's traffic. */
static void test_memory_follows_what_is_live(void **state) {
    (void)state;
    struct rig *r = rig_new(20);
    struct tc_blob *body = tc_blob_dup(TC_SLICE_LIT("an entry"));
    struct wal_record rec = {
        .group_id = 1, .idx = 1, .type = 1, .body_crc = tc_crc32c(0, body->data, body->len)};
    uint64_t lsn = 0;
    OK(wal_append(r->wal, &rec, body, false, &lsn));
    rec.group_id = 2;
    for (rec.idx = 1; rec.idx <= 3000; rec.idx++) {
        OK(wal_append(r->wal, &rec, body, true, &lsn));
        if (rec.idx % 90 != 0) /* in either form, three such batches fit in a segment */
            continue;
        OK(wal_flush(r->wal));
        wal_trim(r->wal, 2, rec.idx);
    }
    assert_in_range(r->wal->cache.cap, 1, 512);
    struct tc_blob *back = NULL;
    OK(wal_read(r->wal, 1, 1, &back));
    tc_blob_unref(back);
    tc_blob_unref(body);
    rig_free(r);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_invalid_appends_are_rejected),
        cmocka_unit_test(test_only_large_durable_entries_are_evicted),
        cmocka_unit_test(test_memory_follows_what_is_live),
        cmocka_unit_test(test_urgent_records_fill_batch_after_batch),
        cmocka_unit_test(test_damaged_body_is_reported_and_repaired),
        cmocka_unit_test(test_later_batch_proves_acknowledgment),
        cmocka_unit_test(test_remains_of_torn_batch_are_ignored),
        cmocka_unit_test(test_damaged_head_is_read_by_tail),
        cmocka_unit_test(test_loss_of_both_frames_is_reported),
        cmocka_unit_test(test_damaged_state_is_lost_until_newer),
        cmocka_unit_test(test_segment_header_may_rot),
        cmocka_unit_test(test_lost_segment_is_reported),
        cmocka_unit_test(test_ineffective_sync_is_detected),
        cmocka_unit_test(test_segment_left_by_crashed_process),
        cmocka_unit_test(test_fault_sweep),
        cmocka_unit_test(test_crashes),
        cmocka_unit_test(test_restarts_use_no_space),
        cmocka_unit_test(test_segment_size_may_grow_across_a_restart),
        cmocka_unit_test(test_last_unused_segment_is_not_prepared),
        cmocka_unit_test(test_a_full_log_takes_urgent_records_after_a_restart),
        cmocka_unit_test(test_runs_for_long_in_little_space),
        cmocka_unit_test(test_bit_rot_is_always_detected),
        cmocka_unit_test(test_misdirected_batch_is_damage),
        cmocka_unit_test(test_stray_batch_of_another_log_is_ignored),
        cmocka_unit_test(test_file_without_slot_is_deleted_unless_needed),
        cmocka_unit_test(test_bad_tag_never_cuts_the_log),
        cmocka_unit_test(test_wrong_ring_changes_nothing),
        cmocka_unit_test(test_idle_log_is_rekeyed),
        cmocka_unit_test(test_log_with_all_files_is_rekeyed),
        cmocka_unit_test(test_rekeying_survives_crashes),
    };
    int failed = cmocka_run_group_tests_name("plain", tests, NULL, NULL);
    rig_encrypts = true;
    return failed + cmocka_run_group_tests_name("encrypted", tests, NULL, NULL);
}
