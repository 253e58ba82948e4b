/* Random operations against the model. Checkpoints, merges and snapshots overlap with writes, and
 * the disk fills up, fails and loses power in the middle of them. TERCET_SEEDS sets the number of
 * seeds. */
#include "harness.h"

#include "base/probe.h"

enum {
    MERGES_MAX = 3,
    STEPS = 700,
};

struct world {
    struct rig rig;
    struct model durable;
    uint64_t durable_index;
    struct model writing; /* the content of the last checkpoint that was begun */
    struct lsm_checkpoint *checkpoint;
    bool written;
    tc_err write_err;
    struct lsm_merge *merges[MERGES_MAX];
    struct lsm_snapshot *snap;
    struct model pinned;
    struct lsm_cursor cursor;
    bool positioned;
    uint32_t delete_percent;
    bool rotates; /* the tree starts plain, and gets and loses keys at random */
    bool broken;  /* a disk call failed, so the process must end */
};

static uint64_t draw(struct world *w, uint64_t bound) {
    return tc_prng_below(&w->rig.rng, bound);
}

/* ---- faults, each for the duration of one call */

static bool inject_fault(struct world *w) {
    static const enum sim_fault_kind kinds[] = {SIM_FULL,        SIM_FULL,       SIM_FULL,
                                                SIM_WRITE_ERROR, SIM_SYNC_ERROR, SIM_READ_ERROR};
    uint64_t kind = draw(w, 50);
    if (kind < 6)
        OK(sim_fs_fault(w->rig.disk, &(struct sim_fault){kinds[kind], .skip_count = draw(w, 4)}));
    if (kind == 6 || kind == 7) {
        sim_fs_crash_after(w->rig.disk, draw(w, 16));
        w->broken = true;
    }
    return kind <= 7;
}

/* ---- checkpoints */

static void end_checkpoint(struct world *w) {
    tc_err err = lsm_checkpoint_end(w->rig.tree, w->checkpoint, w->write_err);
    w->checkpoint = NULL;
    w->broken = w->broken || (err != TC_OK && err != TC_EFULL);
    if (err != TC_OK)
        return;
    model_copy(&w->durable, &w->writing);
    w->durable_index = w->rig.index;
}

static void advance_checkpoint(struct world *w) {
    if (w->checkpoint == NULL) {
        struct btree_stamp stamp = {.index = w->rig.index + 1};
        tc_err err = lsm_checkpoint_begin(w->rig.tree, &stamp, &w->checkpoint);
        w->broken = err == TC_EIO; /* the disk was full when a superblock was written */
        assert_true(err == TC_OK || w->broken || lsm_run_count(w->rig.tree) == LSM_RUNS_MAX ||
                    (err == TC_EBUSY && w->rotates && lsm_run_count(w->rig.tree) == 0));
        if (err != TC_OK)
            return;
        w->rig.index++;
        model_copy(&w->writing, &w->rig.now);
        w->written = false;
        w->write_err = TC_EIO;
    } else if (!w->written) {
        bool faulty = inject_fault(w);
        w->write_err = lsm_checkpoint_write(w->checkpoint);
        assert_true(faulty || w->write_err == TC_OK);
        w->written = true;
        w->broken = w->broken || (w->write_err != TC_OK && w->write_err != TC_EFULL);
    } else {
        end_checkpoint(w);
    }
}

/* ---- merges */

static void advance_merge(struct world *w, struct lsm_merge **m) {
    struct lsm *t = w->rig.tree;
    if (*m == NULL && w->rotates && draw(w, 2)) {
        tc_err err = lsm_rewrite_begin(t, UINT64_MAX, m);
        assert_true(err == TC_OK || err == TC_EEND || err == TC_EBUSY);
        return;
    }
    if (*m == NULL) {
        struct lsm_merge_limits limits = {.room_bytes = draw(w, 8) ? UINT64_MAX : 300000,
                                          .runs_only = draw(w, 4) > 0};
        tc_err err = lsm_merge_begin(t, &limits, m);
        assert_true(err == TC_OK || err == TC_EEND || err == TC_EFULL);
        return;
    }
    bool faulty = draw(w, 3) == 0 && inject_fault(w);
    uint64_t hits = sim_fs_counters(w->rig.disk)->faults_hit;
    lsm_merge_step(*m, 1 + (uint32_t)draw(w, 30));
    bool hit = sim_fs_counters(w->rig.disk)->faults_hit > hits;
    if (!w->broken && !hit && lsm_merge_continue(t, *m, draw(w, 40) == 0))
        return;
    tc_err err = lsm_merge_end(t, *m);
    *m = NULL;
    assert_true(faulty || err == TC_OK || err == TC_ECLOSED);
    w->broken = w->broken || err == TC_EIO;
}

/* ---- readers */

static void toggle_snapshot(struct world *w) {
    if (w->snap) {
        rig_assert_snapshot(w->snap, &w->pinned);
        lsm_snapshot_unpin(w->rig.tree, w->snap);
        w->snap = NULL;
        return;
    }
    OK(lsm_snapshot_pin(w->rig.tree, &w->snap));
    assert_int_equal(lsm_snapshot_stamp(w->snap).index, w->durable_index);
    model_copy(&w->pinned, &w->durable);
}

static const struct model_item *model_seek(const struct model *m, enum btree_seek how,
                                           struct tc_slice key) {
    size_t at = model_find(m, key);
    at += (how == BTREE_GT || how == BTREE_LE) && model_get(m, key);
    at -= how == BTREE_LE || how == BTREE_LT;
    return at < m->count ? &m->items[at] : NULL;
}

/* The cursor lives across all other operations, and changes direction at random. */
static void move_cursor(struct world *w) {
    struct lsm_cursor *c = &w->cursor;
    const struct model *m = &w->rig.now;
    struct tc_buf key = {0};
    struct tc_slice value;
    enum btree_seek how = (enum btree_seek)draw(w, 4);
    for (uint64_t n = 1 + draw(w, 20); n > 0; n--) {
        bool seeks = !w->positioned || draw(w, 20) == 0, forward = how <= BTREE_GT;
        model_key((uint32_t)draw(w, w->rig.mix.key_space), &w->rig.mix, &key);
        const struct model_item *want =
            seeks ? model_seek(m, how, tc_buf_slice(&key))
                  : model_seek(m, forward ? BTREE_GT : BTREE_LT, tc_buf_slice(&c->key));
        if (w->positioned)
            assert_int_equal(lsm_cursor_value(c, &value),
                             model_get(m, tc_buf_slice(&c->key)) ? TC_OK : TC_ENOTFOUND);
        tc_err err = seeks     ? lsm_cursor_seek(c, how, tc_buf_slice(&key))
                     : forward ? lsm_cursor_next(c)
                               : lsm_cursor_prev(c);
        assert_int_equal(err, want ? TC_OK : TC_EEND);
        w->positioned = want != NULL;
        if (want == NULL)
            continue;
        OK(lsm_cursor_value(c, &value));
        assert_true(tc_slice_eq(tc_buf_slice(&c->key), tc_buf_slice(&want->key)));
        assert_true(tc_slice_eq(value, tc_buf_slice(&want->value)));
    }
    tc_buf_deinit(&key);
}

static void reset_cursor(struct world *w) {
    lsm_cursor_deinit(&w->cursor);
    lsm_cursor_init(&w->cursor, w->rig.tree);
    w->positioned = false;
}

static void delete_stretch(struct world *w) {
    struct model *m = &w->rig.now;
    struct tc_buf key = {0};
    for (size_t at = draw(w, m->count + 1), n = draw(w, 60); at < m->count && n > 0; n--) {
        tc_buf_clear(&key);
        tc_buf_append_slice(&key, tc_buf_slice(&m->items[at].key));
        rig_delete(&w->rig, tc_buf_slice(&key));
    }
    tc_buf_deinit(&key);
}

/* ---- crashes */

static void stop_process(struct world *w) {
    lsm_cursor_deinit(&w->cursor);
    sim_fs_restart(w->rig.disk);
    sim_fs_crash_after(w->rig.disk, 0); /* a dead process cleans nothing up */
    TC_IGNORE(tc_fs_unlink(w->rig.fs, "d/none"));
    if (w->checkpoint)
        (void)lsm_checkpoint_end(w->rig.tree, w->checkpoint, TC_EIO);
    for (size_t i = 0; i < MERGES_MAX; i++)
        if (w->merges[i])
            (void)lsm_merge_end(w->rig.tree, w->merges[i]);
    lsm_snapshot_unpin(w->rig.tree, w->snap);
    memset((void *)w->merges, 0, sizeof w->merges);
    w->checkpoint = NULL;
    w->snap = NULL;
    rig_close(&w->rig);
}

/* After a failed sync only a loss of power shows what is on the disk. */
static void crash_and_recover(struct world *w) {
    struct rig *r = &w->rig;
    stop_process(w);
    if (w->broken || draw(w, 2))
        sim_fs_crash(r->disk);
    else
        sim_fs_restart(r->disk);
    OK(rig_open(r));
    uint64_t index = lsm_durable_stamp(r->tree).index;
    if (index != w->durable_index) {
        assert_int_equal(index, r->index);
        model_copy(&w->durable, &w->writing);
        w->durable_index = index;
    }
    model_copy(&r->now, &w->durable);
    rig_sweep(r);
    rig_assert_equal(r->tree, &r->now);
    rig_assert_verified(r->tree);
    reset_cursor(w);
    w->broken = false;
}

static void take_step(struct world *w) {
    uint64_t what = draw(w, 200);
    if (what < 30) {
        rig_write(&w->rig, 1 + (uint32_t)draw(w, 12), w->delete_percent);
    } else if (what < 100) {
        advance_checkpoint(w);
    } else if (what < 165) {
        advance_merge(w, &w->merges[draw(w, MERGES_MAX)]);
    } else if (what < 188) {
        move_cursor(w);
    } else if (what < 191) {
        toggle_snapshot(w);
    } else if (what < 195) {
        reset_cursor(w);
        lsm_unload_if_idle(w->rig.tree);
        lsm_unload_if_idle(w->rig.tree);
    } else if (what < 197) {
        delete_stretch(w);
    } else if (what < 199) {
        w->delete_percent = (uint32_t)draw(w, 70);
    } else {
        crash_and_recover(w);
    }
    if (w->broken)
        crash_and_recover(w);
    sim_fs_heal(w->rig.disk);
}

/* A key is dropped as soon as the tree reports that it is unused. */
static void change_keys(struct world *w) {
    struct rig *r = &w->rig;
    if (draw(w, 60) == 0)
        rig_rotate(r);
    if (r->ring && lsm_key_generation(r->tree) > crypto_ring_oldest(r->ring)) {
        TC_PROBE("test: a key is dropped");
        crypto_ring_drop_before(r->ring, lsm_key_generation(r->tree));
    }
}

static void run_seed(uint64_t seed, bool rotates) {
    struct world w = {.delete_percent = 20, .rotates = rotates};
    struct rig *r = &w.rig;
    const struct btree_pool_opts pool = {.memory_bytes = seed % 2 ? 16 * BTREE_PAGE_BYTES : 0,
                                         .files_max = seed % 3 ? 0 : 2};
    rig_init(r, seed, &pool);
    r->mix.key_space = seed % 5 ? 600 : 30;
    r->mix.key_bytes_max = seed % 4 ? 100 : BTREE_KEY_BYTES_MAX;
    r->runs_from_bytes = 1 + draw(&w, rotates ? 200 : 20) * BTREE_PAGE_BYTES;
    crash_and_recover(&w);
    rig_write(r, 300, 0);
    for (int i = 0; i < STEPS; i++) {
        take_step(&w);
        if (rotates)
            change_keys(&w);
    }
    rig_assert_equal(r->tree, &r->now);
    crash_and_recover(&w);
    stop_process(&w);
    model_deinit(&w.durable);
    model_deinit(&w.writing);
    model_deinit(&w.pinned);
    rig_deinit(r);
}

static void run_seeds(bool rotates) {
    const char *seeds = getenv("TERCET_SEEDS");
    for (uint64_t seed = 1; seed <= (seeds ? strtoull(seeds, NULL, 10) : 12); seed++)
        run_seed(seed, rotates);
}

void random_rotations_match_model(void **state) {
    (void)state;
    run_seeds(/* rotates= */ true);
    assert_true(tc_probe_count("test: a key is dropped") > 0);
}

void random_operations_match_model(void **state) {
    (void)state;
    run_seeds(/* rotates= */ false);
    assert_true(tc_probe_count("lsm: a merge rewrites the base") > 0);
    assert_true(tc_probe_count("lsm: a merge combines runs") > 0);
    assert_true(tc_probe_count("lsm: a run could not be written") > 0);
    assert_true(tc_probe_count("lsm: a cursor jumps over deleted keys") > 0);
}
