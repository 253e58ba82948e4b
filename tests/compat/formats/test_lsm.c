/* The files of a layered tree: a base that became immutable, a run, and the head. */
#include "golden.h"

#include "engine/lsm/lsm.h"
#include "env/sim/sim.h"

#include <stdio.h>

static const char *const suffixes[] = {"", ".000001", ".head"};
static const struct btree_opts opts = {.group_id = 7, .create = true};

enum {
    FILE_COUNT = sizeof suffixes / sizeof suffixes[0],
};

static void write_tree(struct tc_fs *fs) {
    const struct btree_stamp stamp = {.index = 9, .ballot = 2, .blob = TC_SLICE_LIT("blob")};
    struct lsm *t = NULL;
    OK(lsm_open(fs, "d/tree", &opts, &t));
    OK(lsm_put(t, TC_SLICE_LIT("deleted"), TC_SLICE_LIT("old")));
    OK(lsm_put(t, TC_SLICE_LIT("kept"), TC_SLICE_LIT("old")));
    OK(lsm_put(t, TC_SLICE_LIT("replaced"), TC_SLICE_LIT("old")));
    lsm_allow_runs(t, 1);
    OK(lsm_put(t, TC_SLICE_LIT("added"), TC_SLICE_EMPTY));
    OK(lsm_delete(t, TC_SLICE_LIT("deleted")));
    OK(lsm_put(t, TC_SLICE_LIT("replaced"), TC_SLICE_LIT("new")));
    OK(lsm_checkpoint(t, &stamp));
    lsm_close(t);
}

static void assert_value(struct lsm *t, const char *key, const char *expected) {
    struct tc_slice value;
    assert_int_equal(lsm_get(t, tc_slice_str(key), &value), expected ? TC_OK : TC_ENOTFOUND);
    assert_true(expected == NULL || tc_slice_eq(value, tc_slice_str(expected)));
}

static void assert_content(struct lsm *t) {
    assert_value(t, "added", "");
    assert_value(t, "deleted", NULL);
    assert_value(t, "kept", "old");
    assert_value(t, "replaced", "new");
    assert_int_equal(lsm_durable_stamp(t).index, 9);
    assert_true(tc_slice_eq(lsm_durable_stamp(t).blob, TC_SLICE_LIT("blob")));
}

/* With `save`, write the golden files if that was requested. Otherwise put them on the disk. */
static void transfer_files(struct tc_fs *fs, bool save) {
    for (size_t i = 0; i < FILE_COUNT; i++) {
        char path[64], name[64];
        (void)snprintf(path, sizeof path, "d/tree%s", suffixes[i]);
        (void)snprintf(name, sizeof name, "lsm/lsm-v1-tree%s.zst", suffixes[i]);
        (save ? golden_pack_file : golden_unpack_file)(fs, path, name);
    }
}

static void layered_tree_v1(void **state) {
    (void)state;
    struct sim_fs *disk = sim_fs_new(1);
    struct tc_fs *fs = sim_fs_fs(disk);
    struct lsm *t = NULL;
    OK(tc_fs_mkdir(fs, "d"));
    if (golden_writing()) {
        write_tree(fs);
        transfer_files(fs, /* save= */ true);
    }
    transfer_files(fs, /* save= */ false);
    OK(lsm_open(fs, "d/tree", &opts, &t));
    assert_int_equal(lsm_run_count(t), 1);
    assert_content(t);
    lsm_close(t);
    sim_fs_free(disk);
}

int lsm_formats(void) {
    const struct CMUnitTest tests[] = {cmocka_unit_test(layered_tree_v1)};
    return cmocka_run_group_tests_name("lsm", tests, NULL, NULL);
}
