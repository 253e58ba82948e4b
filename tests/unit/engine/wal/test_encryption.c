/* Tests with wrong keys and altered records, and of a running log that gets a new key. Depending on
 * rig_encrypts, that is a migration or a rotation. */
#include "rig.h"

#include "base/crc32c.h"
#include "engine/wal/fetch.h"
#include "engine/wal/private.h"
#include "engine/wal/rekey.h"

enum {
    STEPS_MAX = 200,
};

static uint8_t segment[SEGMENT];

static bool read_segment(struct rig *r, uint32_t slot) {
    char path[TC_FS_PATH_MAX];
    struct tc_file *f = NULL;
    wal__segment_path("d", slot, path, sizeof path);
    if (tc_fs_open(sim_fs_fs(r->disk), path, TC_FS_READ_ONLY, &f) != TC_OK)
        return false;
    OK(tc_file_read_at(f, 0, segment, sizeof segment));
    tc_file_close(f);
    return true;
}

static void write_first_segment(struct rig *r) {
    struct tc_file *f = NULL;
    OK(tc_fs_open(sim_fs_fs(r->disk), "d/seg-0000", 0, &f));
    OK(tc_file_write_at(f, 0, segment, sizeof segment));
    tc_file_close(f);
}

/* Entry n is alone in the batch at block n. The log caches nothing. */
static void write_batches(struct rig *r, uint64_t count) {
    r->wal->opts.cache_max_bytes = 0;
    for (uint64_t idx = 1; idx <= count; idx++) {
        rig_append_one(r, 1, idx, 100);
        assert_true(rig_write_batch(r));
    }
}

static void assert_open_fails_for_key(struct rig *r, const struct crypto_ring *ring) {
    struct wal_options o = rig_options(r);
    const uint64_t writes = sim_fs_counters(r->disk)->writes;
    o.ring = ring;
    assert_int_equal(wal_open(sim_fs_fs(r->disk), "d", &o, &r->wal), TC_EKEY);
    assert_int_equal(sim_fs_counters(r->disk)->writes, writes);
}

/* ---- wrong keys and altered records */

/* Change the ballot or the body of a record, and correct its checksums. A second call undoes it. */
static void alter_record(struct rig *r, uint64_t offset, bool in_header) {
    struct wal_header h;
    assert_true(read_segment(r, 0) && wal__header_decode(segment + offset, &h));
    uint8_t *body = segment + offset + WAL_HEADER_BYTES;
    h.rec.ballot ^= in_header;
    body[h.body_len - 1] ^= !in_header;
    h.rec.body_crc = tc_crc32c(0, body, h.body_len);
    wal__header_encode(&h, segment + offset);
    write_first_segment(r);
}

static void assert_unreadable_but_not_faulty(struct rig *r, uint64_t idx) {
    struct tc_blob *body = NULL;
    struct wal_entry e;
    assert_int_equal(wal_read(r->wal, 1, idx, &body), TC_EKEY);
    struct wal_fetch *f = wal_fetch_new(r->wal, 1, idx, idx, SEGMENT);
    wal_fetch_run(f);
    wal_fetch_done(r->wal, f);
    assert_true(wal_entry(r->wal, 1, idx, &e) && !e.faulty);
    assert_true(wal_fetch_find(f, idx, e.chain, &body) && body == NULL);
    wal_fetch_free(f);
}

/* Without the mark, a bad checksum in the last batch would count as a torn write. */
void test_bad_tag_never_cuts_the_log(void **state) {
    (void)state;
    for (unsigned variant = 0; variant < 4; variant++) {
        const bool in_header = variant & 1, in_frame = variant & 2;
        const uint64_t offset = 3 * WAL_BLOCK_BYTES + (in_frame ? 0 : wal__frame_bytes(1, true));
        struct rig *r = rig_new(variant);
        rig_rotate(r);
        write_batches(r, 3);
        alter_record(r, offset, in_header);
        if (!in_frame)
            assert_unreadable_but_not_faulty(r, 3);
        wal_close(r->wal);
        OK(tc_fs_unlink(sim_fs_fs(r->disk), "d/mark"));
        assert_open_fails_for_key(r, r->ring);
        alter_record(r, offset, in_header);
        rig_reopen(r);
        model_check(&r->model, r->wal, /* may_fault= */ false);
        rig_free(r);
    }
}

void test_wrong_ring_changes_nothing(void **state) {
    (void)state;
    struct rig *r = rig_new(1);
    write_batches(r, 2);
    rig_rotate(r);
    rig_append_one(r, 1, 3, 100);
    assert_true(rig_write_batch(r));
    wal_close(r->wal);
    struct crypto_ring *other = crypto_ring_new(CRYPTO_RING_STORE, &r->random.random);
    assert_open_fails_for_key(r, other);
    assert_open_fails_for_key(r, NULL);
    crypto_ring_free(other);
    struct wal_options strict = rig_options(r);
    struct wal *opened = NULL;
    strict.rejects_plain = true;
    assert_int_equal(wal_open(sim_fs_fs(r->disk), "d", &strict, &opened),
                     rig_encrypts ? TC_OK : TC_EKEY);
    wal_close(opened);
    rig_reopen(r);
    model_check(&r->model, r->wal, /* may_fault= */ false);
    rig_free(r);
}

void test_misdirected_batch_is_damage(void **state) {
    (void)state;
    struct rig *r = rig_new(1);
    struct tc_blob *body = NULL;
    write_batches(r, 3);
    assert_true(read_segment(r, 0));
    memcpy(segment + WAL_BLOCK_BYTES, segment + 2 * WAL_BLOCK_BYTES, TC_FS_SECTOR_BYTES);
    write_first_segment(r);
    assert_int_equal(wal_read(r->wal, 1, 1, &body), TC_ECORRUPT);
    wal_close(r->wal);
    rig_reopen(r);
    assert_int_equal(wal_report(r->wal)->faulty_count, 1);
    assert_false(wal_report(r->wal)->identity_lost);
    rig_free(r);
}

void test_stray_batch_of_another_log_is_ignored(void **state) {
    (void)state;
    static uint8_t stray[WAL_BLOCK_BYTES];
    for (uint64_t seed = 1; seed <= 2; seed++) {
        struct rig *r = rig_new(seed);
        rig_rotate(r);
        write_batches(r, 3);
        assert_true(read_segment(r, 0));
        memcpy(segment + 6 * WAL_BLOCK_BYTES, stray, sizeof stray);
        memcpy(stray, segment + WAL_BLOCK_BYTES, sizeof stray); /* for the next log */
        write_first_segment(r);
        wal_close(r->wal);
        rig_reopen(r);
        model_check(&r->model, r->wal, /* may_fault= */ false);
        rig_free(r);
    }
}

/* ---- new keys */

/* Do what a store does in one upkeep. Returns false after a crash. */
static bool rekey_step(struct rig *r) {
    rig_prepare_segment(r);
    if (sim_fs_is_down(r->disk))
        return false;
    wal_rekey_step(r->wal);
    if (wal_space(r->wal).pressure) {
        rig_free_space(r);
    } else if (wal_rekey_needs_copy(r->wal)) {
        tc_err err = wal_copy_forward(r->wal, SEGMENT / 4);
        assert_true(err == TC_OK || err == TC_EBUSY);
    }
    return rig_write_batch(r) && !sim_fs_is_down(r->disk);
}

/* This also examines free segments and leftovers, which the log itself never reads. */
static void assert_only_newest_generation(struct rig *r) {
    for (uint32_t slot = 0; slot < r->wal->slot_count; slot++) {
        if (!read_segment(r, slot))
            continue;
        for (size_t at = 0; at < SEGMENT; at += 8) {
            struct wal_header h;
            struct tc_slice body;
            if (!wal__record_decode(tc_slice(segment + at, SEGMENT - at), &h, &body))
                continue;
            assert_true(h.encrypted && h.rec.chain == 0);
            assert_int_equal(crypto_stamp_generation(body.data), crypto_ring_newest(r->ring));
        }
    }
}

static void finish_rekeying(struct rig *r) {
    for (int i = 0; i < STEPS_MAX && wal_outdated_count(r->wal) > 0; i++)
        assert_true(rekey_step(r));
    assert_int_equal(wal_outdated_count(r->wal), 0);
    crypto_ring_drop_before(r->ring, crypto_ring_newest(r->ring));
    rig_crash_and_check(r);
    assert_int_equal(wal_outdated_count(r->wal), 0);
    assert_only_newest_generation(r);
}

void test_idle_log_is_rekeyed(void **state) {
    (void)state;
    for (uint64_t trimmed = 0; trimmed <= 40; trimmed += 20) {
        struct rig *r = rig_new(2);
        write_batches(r, 40);
        model_trim(&r->model, r->wal, 1, trimmed);
        for (int i = 0; i < 2; i++) /* with surplus files, the log ends its newest segment */
            wal_shrink(r->wal);
        rig_prepare_segment(r);
        rig_rotate(r);
        assert_int_equal(wal_outdated_count(r->wal), 3);
        finish_rekeying(r);
        const uint64_t lsn = wal_last_lsn(r->wal);
        assert_true(rekey_step(r));
        assert_int_equal(wal_last_lsn(r->wal), lsn);
        rig_free(r);
    }
}

/* No slot is left for a blank file, so an outdated one has to be used once more. */
void test_log_with_all_files_is_rekeyed(void **state) {
    (void)state;
    struct rig *r = rig_new(3);
    struct wal_record rec = {.group_id = 1, .type = 1};
    uint64_t lsn = 0;
    for (rec.idx = 1; r->wal->order_count < r->wal->slot_count; rec.idx++) {
        OK(wal_append(r->wal, &rec, NULL, /* urgent= */ true, &lsn));
        assert_true(rig_write_batch(r));
    }
    OK(wal_forget(r->wal, 1, &lsn));
    assert_true(rig_write_batch(r));
    rig_append_one(r, 2, 1, 100);
    rig_rotate(r);
    assert_int_equal(wal_outdated_count(r->wal), r->wal->slot_count);
    finish_rekeying(r);
    rig_free(r);
}

/* Renaming a file has the same effect as lowering max_bytes below its slot. */
void test_file_without_slot_is_deleted_unless_needed(void **state) {
    (void)state;
    for (int is_needed = 0; is_needed <= 1; is_needed++) {
        struct rig *r = rig_new(4);
        write_batches(r, 20);
        if (!is_needed)
            model_trim(&r->model, r->wal, 1, 18);
        rig_append_one(r, 1, 21, 100);
        assert_true(rig_write_batch(r));
        wal_close(r->wal);
        OK(tc_fs_rename(sim_fs_fs(r->disk), "d/seg-0000", "d/seg-0099"));
        const struct wal_options o = rig_options(r);
        OK(wal_open(sim_fs_fs(r->disk), "d", &o, &r->wal));
        assert_int_equal(wal_report(r->wal)->identity_lost, is_needed);
        assert_int_equal(read_segment(r, 99), is_needed);
        rig_free(r);
    }
}

/* Keys are dropped as soon as the log permits it, so recovery fails if that was too early. */
void test_rekeying_survives_crashes(void **state) {
    (void)state;
    for (uint64_t seed = 1; seed <= 40; seed++) {
        struct rig *r = rig_new(seed);
        assert_true(rig_run(r, 150));
        for (int life = 0; life < 8; life++) {
            if (life % 3 == 0)
                rig_rotate(r);
            sim_fs_crash_after(r->disk, tc_prng_below(&r->prng, 60));
            for (int i = 0; i < 20 && rig_run(r, (int)(seed % 4)) && rekey_step(r); i++)
                if (wal_outdated_count(r->wal) == 0)
                    crypto_ring_drop_before(r->ring, crypto_ring_newest(r->ring));
            rig_crash_and_check(r);
        }
        finish_rekeying(r);
        rig_free(r);
    }
}
