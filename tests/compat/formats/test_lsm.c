/* The files of a layered tree: a base that became immutable, a run, and the head. */
#include "golden.h"

#include "crypto/ring.h"
#include "engine/lsm/lsm.h"
#include "env/sim/sim.h"

#include <stdio.h>

static const char *const suffixes[] = {"", ".000001", ".head"};
static const uint8_t large_value[BTREE_PAGE_BYTES / 2] = {1, 2, 3};

enum {
    FILE_COUNT = sizeof suffixes / sizeof suffixes[0],
};

static void write_tree(struct tc_fs *fs, const struct btree_opts *opts) {
    const struct btree_stamp stamp = {.index = 9, .ballot = 2, .blob = TC_SLICE_LIT("blob")};
    struct lsm *t = NULL;
    OK(lsm_open(fs, "d/tree", opts, &t));
    OK(lsm_put(t, TC_SLICE_LIT("deleted"), TC_SLICE_LIT("old")));
    OK(lsm_put(t, TC_SLICE_LIT("kept"), TC_SLICE_LIT("old")));
    OK(lsm_put(t, TC_SLICE_LIT("replaced"), TC_SLICE_LIT("old")));
    if (opts->keys.ring)
        OK(lsm_put(t, TC_SLICE_LIT("large"), tc_slice(large_value, sizeof large_value)));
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
static void transfer_files(struct tc_fs *fs, const char *form, bool save) {
    for (size_t i = 0; i < FILE_COUNT; i++) {
        char path[64], name[64];
        (void)snprintf(path, sizeof path, "d/tree%s", suffixes[i]);
        (void)snprintf(name, sizeof name, "lsm/%s-v1-tree%s.zst", form, suffixes[i]);
        (save ? golden_pack_file : golden_unpack_file)(fs, path, name);
    }
}

static void check_golden_tree(const char *form, const struct btree_opts *opts) {
    struct sim_fs *disk = sim_fs_new(1);
    struct tc_fs *fs = sim_fs_fs(disk);
    struct lsm *t = NULL;
    OK(tc_fs_mkdir(fs, "d"));
    if (golden_writing()) {
        write_tree(fs, opts);
        transfer_files(fs, form, /* save= */ true);
    }
    transfer_files(fs, form, /* save= */ false);
    OK(lsm_open(fs, "d/tree", opts, &t));
    assert_int_equal(lsm_run_count(t), 1);
    assert_content(t);
    if (opts->keys.ring) {
        struct tc_slice value;
        OK(lsm_get(t, TC_SLICE_LIT("large"), &value));
        assert_true(tc_slice_eq(value, tc_slice(large_value, sizeof large_value)));
        assert_int_equal(lsm_key_generation(t), 1);
    }
    lsm_close(t);
    sim_fs_free(disk);
}

static void layered_tree_v1(void **state) {
    (void)state;
    check_golden_tree("lsm", &(struct btree_opts){.group_id = 7, .create = true});
}

static void encrypted_tree_v1(void **state) {
    (void)state;
    struct crypto_random_seeded source;
    struct crypto_random *random = crypto_random_seeded(&source, 1);
    struct crypto_ring *ring = crypto_ring_new(CRYPTO_RING_STORE, random);
    check_golden_tree("encrypted",
                      &(struct btree_opts){.group_id = 7, .keys = {ring, random}, .create = true});
    crypto_ring_free(ring);
}

int lsm_formats(void) {
    const struct CMUnitTest tests[] = {cmocka_unit_test(layered_tree_v1),
                                       cmocka_unit_test(encrypted_tree_v1)};
    return cmocka_run_group_tests_name("lsm", tests, NULL, NULL);
}
