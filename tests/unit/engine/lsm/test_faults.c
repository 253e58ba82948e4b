/* Crashes at every disk call, damaged and missing files, and a full disk. */
#include "harness.h"

#include <stdio.h>

enum operation {
    IN_PLACE, /* a checkpoint of a tree without runs */
    FIRST_RUN,
    LATER_RUN,
    MERGE_RUNS,
    MERGE_BASE,
    LOAD,
};

static tc_err load_model(struct rig *r) {
    struct lsm_load *l = NULL;
    rig_close(r);
    tc_err err = lsm_load_begin(r->fs, TREE_PATH,
                                &(struct btree_opts){.group_id = 7, .keys = rig_keys(r)}, &l);
    for (size_t i = 0; i < r->now.count && err == TC_OK; i++)
        err = lsm_load_add(l, tc_buf_slice(&r->now.items[i].key),
                           tc_buf_slice(&r->now.items[i].value));
    if (err == TC_OK)
        return lsm_load_finish(l, &(struct btree_stamp){.index = ++r->index});
    lsm_load_abort(l);
    return err;
}

/* Returns the durable content in `before`. */
static void prepare(struct rig *r, enum operation op, uint64_t seed, struct model *before) {
    rig_init(r, seed, NULL);
    r->rng = tc_prng(1);
    r->mix.value_bytes_max = 1000;
    if (op <= FIRST_RUN) {
        rig_close(r);
        r->runs_from_bytes = 0;
        OK(rig_open(r));
    }
    rig_build_layers(r, op == MERGE_BASE ? 10 : 200,
                     op <= FIRST_RUN    ? 0
                     : op == MERGE_RUNS ? 8
                                        : 3);
    model_copy(before, &r->now);
    if (op == MERGE_RUNS || op == MERGE_BASE)
        return;
    rig_write(r, 20, 30);
    if (op != IN_PLACE)
        lsm_allow_runs(r->tree, 1);
    rig_write(r, 20, 30);
}

static tc_err perform(struct rig *r, enum operation op) {
    if (op == LOAD)
        return load_model(r);
    return op <= LATER_RUN ? rig_checkpoint(r) : rig_merge(r, &RIG_ANY_MERGE);
}

/* With `killed`, the process dies first and the power fails only after its restart. */
static bool crash_during(enum operation op, uint64_t call, uint64_t seed, bool killed) {
    struct rig r;
    struct model before = {0};
    prepare(&r, op, seed, &before);
    const uint64_t old_index = r.index;
    sim_fs_crash_after(r.disk, call);
    tc_err err = perform(&r, op);
    bool crashed = sim_fs_is_down(r.disk);
    assert_true(crashed || err == TC_OK);
    uint64_t at_least = err == TC_OK ? r.index : old_index;
    for (int life = killed ? 0 : 1; life < 3; life++) {
        rig_close(&r);
        (life == 0 ? sim_fs_restart : sim_fs_crash)(r.disk);
        OK(rig_open(&r));
        uint64_t index = lsm_durable_stamp(r.tree).index;
        assert_in_range(index, at_least, r.index);
        rig_sweep(&r);
        rig_assert_equal(r.tree, index == old_index ? &before : &r.now);
        at_least = index;
    }
    rig_assert_verified(r.tree);
    model_deinit(&before);
    rig_deinit(&r);
    return crashed;
}

static void assert_kill_leaves_no_damage(uint64_t call) {
    struct rig r;
    struct model before = {0};
    prepare(&r, IN_PLACE, 1, &before);
    sim_fs_crash_after(r.disk, call);
    assert_int_equal(perform(&r, IN_PLACE), TC_EIO);
    rig_close(&r);
    sim_fs_restart(r.disk);
    OK(rig_open(&r));
    assert_int_equal(lsm_durable_stamp(r.tree).index, r.index);
    assert_null(lsm_last_damage(r.tree));
    model_deinit(&before);
    rig_deinit(&r);
}

void crash_at_every_call(void **state) {
    (void)state;
    for (enum operation op = IN_PLACE; op <= LOAD; op++) {
        uint64_t call = 0;
        while ((int)crash_during(op, call, call, false) | crash_during(op, call, 100 + call, true))
            call++;
        assert_true(call >= (op == IN_PLACE ? 5 : 8));
        /* The last call is a sync, and only some power failures lose what it would have saved. */
        for (uint64_t seed = 0; seed < 8; seed++)
            (void)crash_during(op, call - 1, 200 + seed, true);
        if (op == IN_PLACE) /* the sync between the two copies of the superblock */
            assert_kill_leaves_no_damage(call - 3);
    }
}

void full_disk_changes_nothing(void **state) {
    (void)state;
    for (enum operation op = FIRST_RUN; op < LOAD; op++) {
        struct rig r;
        struct model before = {0};
        prepare(&r, op, op, &before);
        const struct rig_files files = rig_files(&r);
        const uint64_t index = r.index;
        sim_fs_set_capacity(r.disk, files.bytes + BTREE_PAGE_BYTES / 2);
        assert_int_equal(perform(&r, op), TC_EFULL);
        assert_int_equal(lsm_durable_stamp(r.tree).index, index);
        assert_int_equal(rig_files(&r).count, files.count);
        rig_assert_equal(r.tree, &r.now);
        sim_fs_set_capacity(r.disk, 0);
        OK(perform(&r, op));
        rig_close(&r);
        sim_fs_crash(r.disk);
        OK(rig_open(&r));
        rig_assert_equal(r.tree, &r.now);
        model_deinit(&before);
        rig_deinit(&r);
    }
}

void lack_of_file_descriptors_is_retried(void **state) {
    (void)state;
    for (enum operation op = LATER_RUN; op < LOAD; op++) {
        struct rig r;
        struct model before = {0};
        prepare(&r, op, op, &before);
        tc_err err = TC_EUNAVAILABLE;
        size_t spare = 0;
        for (; err == TC_EUNAVAILABLE; spare++) {
            sim_fs_set_files_max(r.disk, sim_fs_open_files(r.disk) + spare);
            err = perform(&r, op);
        }
        OK(err);
        assert_true(spare > 1);
        sim_fs_set_files_max(r.disk, 0);
        rig_assert_equal(r.tree, &r.now);
        model_deinit(&before);
        rig_deinit(&r);
    }
}

/* ---- damage */

void missing_file_is_corruption(void **state) {
    (void)state;
    struct rig r;
    rig_init(&r, 1, NULL);
    rig_build_layers(&r, 300, 3);
    const struct rig_files files = rig_files(&r);
    assert_int_equal(files.count, 5);
    rig_close(&r);
    for (size_t i = 0; i < files.count; i++) {
        OK(tc_fs_rename(r.fs, files.paths[i], "d/away"));
        assert_int_equal(rig_open(&r), i == 0 ? TC_ENOTFOUND : TC_ECORRUPT);
        OK(tc_fs_rename(r.fs, "d/away", files.paths[i]));
    }
    OK(rig_open(&r));
    OK(tc_fs_unlink(r.fs, TREE_PATH ".head"));
    assert_int_equal(rig_verify(r.tree).bad_count, 1);
    rig_deinit(&r);
}

/* A checkpoint that did not commit leaves a run whose number is used again. */
void run_from_another_history_is_corruption(void **state) {
    (void)state;
    struct rig r;
    rig_init(&r, 2, NULL);
    rig_build_layers(&r, 300, 1);
    rig_write(&r, 5, 0);
    OK(sim_fs_fault(r.disk, &(struct sim_fault){.kind = SIM_FULL, .path_part = ".head"}));
    assert_int_equal(rig_checkpoint(&r), TC_EFULL);
    sim_fs_heal(r.disk);
    OK(tc_fs_rename(r.fs, TREE_PATH ".000003", "d/away"));
    rig_write(&r, 5, 0);
    OK(rig_checkpoint(&r));
    rig_close(&r);
    OK(tc_fs_rename(r.fs, "d/away", TREE_PATH ".000003"));
    assert_int_equal(rig_open(&r), TC_ECORRUPT);
    rig_deinit(&r);
}

/* Returns the number of items that could not be read. */
static size_t read_damaged_tree(struct rig *r) {
    size_t lost = 0;
    for (size_t i = 0; i < r->now.count; i++) {
        struct tc_slice key = tc_buf_slice(&r->now.items[i].key), value;
        tc_err err = lsm_get(r->tree, key, &value);
        if (err == TC_OK) {
            assert_true(tc_slice_eq(value, tc_buf_slice(&r->now.items[i].value)));
            continue;
        }
        assert_int_equal(err, TC_ECORRUPT);
        const struct btree_damage *bad = lsm_last_damage(r->tree);
        assert_true(tc_slice_cmp(tc_buf_slice(&bad->start), key) <= 0);
        assert_true(bad->end.len == 0 || tc_slice_cmp(key, tc_buf_slice(&bad->end)) < 0);
        lost++;
    }
    return lost;
}

void rot_in_any_page_is_found_and_never_served(void **state) {
    (void)state;
    struct rig r;
    rig_init(&r, 3, NULL);
    rig_build_layers(&r, 250, 2);
    const struct rig_files files = rig_files(&r);
    rig_close(&r);
    size_t partial = 0;
    for (size_t i = 0; i < files.count; i++) {
        bool head = strstr(files.paths[i], ".head") != NULL;
        for (uint64_t at = head ? 0 : 4 * BTREE_PAGE_BYTES + 60;
             sim_fs_flip(r.disk, files.paths[i], at, 1) == TC_OK;
             at += head ? 1 : BTREE_PAGE_BYTES) {
            assert_int_equal(rig_open(&r), head ? TC_ECORRUPT : TC_OK);
            if (!head) {
                assert_int_equal(rig_verify(r.tree).bad_count, 1);
                size_t lost = read_damaged_tree(&r);
                partial += lost > 0 && lost < r.now.count;
            }
            rig_close(&r);
            OK(sim_fs_flip(r.disk, files.paths[i], at, 1));
        }
    }
    assert_true(partial > 3);
    rig_deinit(&r);
}

void merge_does_not_hide_damage(void **state) {
    (void)state;
    struct rig r;
    rig_init(&r, 4, NULL);
    rig_build_layers(&r, 10, 3);
    OK(sim_fs_flip(r.disk, TREE_PATH ".000003", 4 * BTREE_PAGE_BYTES + 60, 0));
    assert_int_equal(rig_merge(&r, &RIG_ANY_MERGE), TC_ECORRUPT);
    assert_int_equal(lsm_last_damage(r.tree)->page, 4);
    assert_int_equal(rig_files(&r).count, 5);
    rig_deinit(&r);
}
