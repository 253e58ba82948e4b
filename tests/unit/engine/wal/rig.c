#include "rig.h"

#include "engine/wal/rekey.h"

bool rig_encrypts;

struct wal_options rig_options(struct rig *r) {
    struct wal_options o = wal_options_default();
    o.segment_bytes = SEGMENT;
    o.max_bytes = 12 * SEGMENT;
    o.queue_max_bytes = 40 * 1024;
    o.cache_max_bytes = 20 * 1024;
    memcpy(o.store_uuid, "0123456789abcdef", 16);
    o.ring = r->ring;
    o.random = &r->random.random;
    return o;
}

void rig_reopen(struct rig *r) {
    struct wal_options o = rig_options(r);
    OK(wal_open(sim_fs_fs(r->disk), "d", &o, &r->wal));
}

struct rig *rig_new(uint64_t seed) {
    struct rig *r = calloc(1, sizeof *r);
    r->disk = sim_fs_new(seed);
    r->prng = tc_prng(seed + 77);
    OK(tc_fs_mkdir(sim_fs_fs(r->disk), "d"));
    (void)crypto_random_seeded(&r->random, seed);
    rig_reopen(r);
    if (rig_encrypts)
        rig_rotate(r);
    return r;
}

void rig_rotate(struct rig *r) {
    if (r->ring)
        OK(crypto_ring_rotate(r->ring, &r->random.random));
    else
        r->ring = crypto_ring_new(CRYPTO_RING_STORE, &r->random.random);
    wal_use_ring(r->wal, r->ring);
}

void rig_free(struct rig *r) {
    wal_close(r->wal);
    crypto_ring_free(r->ring);
    sim_fs_free(r->disk);
    free(r);
}

bool rig_write_batch(struct rig *r) {
    struct wal_batch *b = wal_batch_take(r->wal);
    if (b == NULL)
        return true;
    tc_err err = wal_batch_write(b);
    uint64_t lsn = 0;
    tc_err done = wal_batch_done(r->wal, b, err, &lsn);
    assert_int_equal(done, err == TC_OK ? TC_OK : TC_EIO);
    if (err != TC_OK)
        return false;
    r->acked_lsn = lsn;
    return true;
}

void rig_prepare_segment(struct rig *r) {
    struct wal_prepare *p = wal_prepare_take(r->wal);
    if (p == NULL)
        return;
    wal_prepare_run(p);
    TC_IGNORE(wal_prepare_done(r->wal, p));
}

void rig_free_space(struct rig *r) {
    for (uint64_t group_id = 1; group_id <= MODEL_GROUPS; group_id++) {
        struct model_group *g = &r->model.groups[group_id];
        while (g->last > g->trimmed && g->entries[g->trimmed + 1]->lsn <= wal_durable_lsn(r->wal))
            model_trim(&r->model, r->wal, group_id, g->trimmed + 1);
    }
    tc_err err = wal_copy_forward(r->wal, UINT64_MAX);
    assert_true(err == TC_OK || err == TC_EBUSY || err == TC_EFULL);
}

bool rig_run(struct rig *r, int steps) {
    for (int i = 0; i < steps; i++) {
        tc_err err = model_step(&r->model, r->wal, &r->prng);
        if (err == TC_EFULL)
            rig_free_space(r);
        if (i % 16 == 0)
            wal_shrink(r->wal);
        if (tc_prng_chance(&r->prng, 1, 4))
            rig_prepare_segment(r);
        if (sim_fs_is_down(r->disk))
            return false; /* crashed while preparing a segment */
        bool due = err != TC_OK || tc_prng_chance(&r->prng, 1, 6);
        if (due && !rig_write_batch(r))
            return false;
        assert_true(err == TC_OK || err == TC_EBUSY || err == TC_EFULL);
        if (r->model.count > MODEL_OPS_MAX - 100)
            return true;
    }
    return true;
}

/* Assert that the group has no gaps, even if trimmed entries reappeared during recovery. */
static void check_dense(void *user, const struct wal_group *g) {
    struct wal_entry e;
    for (uint64_t idx = g->first_idx; idx != 0 && idx <= g->last_idx; idx++)
        assert_true(wal_entry(user, g->group_id, idx, &e));
}

void rig_crash_and_check(struct rig *r) {
    uint64_t written = wal_last_lsn(r->wal);
    wal_close(r->wal);
    sim_fs_crash(r->disk);
    rig_reopen(r);
    const struct wal_report *report = wal_report(r->wal);
    assert_false(report->identity_lost);
    assert_int_equal(report->faulty_count, 0);
    assert_int_equal(report->state_lost_count, 0);
    assert_true(report->durable_lsn >= r->acked_lsn && report->durable_lsn <= written);
    wal_each_group(r->wal, check_dense, r->wal);
    model_rewind(&r->model, report->durable_lsn);
    r->acked_lsn = report->durable_lsn;
    for (uint64_t group_id = 1; group_id <= MODEL_GROUPS; group_id++)
        wal_trim(r->wal, group_id, r->model.groups[group_id].trimmed);
    model_check(&r->model, r->wal, /* may_fault= */ false);
}

uint64_t rig_append_one(struct rig *r, uint64_t group_id, uint64_t idx, uint32_t len) {
    struct model_op op = {.kind = MODEL_ENTRY,
                          .group_id = group_id,
                          .idx = idx,
                          .ballot = 7,
                          .chain = idx * 1000 + group_id,
                          .len = len,
                          .type = 2};
    OK(model_append(&r->model, r->wal, &op));
    return wal_last_lsn(r->wal);
}
