/* An encrypted object and the version of the key ring that opens it, under the development key. */
#include "golden.h"

#include "env/sim/sim.h"
#include "objstore/encrypted/manage.h"

#define RING    "keys/00000000000000000002"
#define OBJECT  "bundles/1"
#define CONTENT "content"

static void write_golden(struct objstore *o, struct objstore *inner) {
    struct tc_buf ring = {0}, object = {0};
    OK(objstore_require_encryption(o, OBJSTORE_ENCRYPTION_DEVELOPMENT));
    OK(objstore_put(o, "bundles/0", TC_SLICE_EMPTY));
    OK(objstore_encryption_rotate(o));
    OK(objstore_put(o, OBJECT, TC_SLICE_LIT(CONTENT)));
    OK(objstore_get(inner, RING, &ring));
    OK(objstore_get(inner, OBJECT, &object));
    golden_make("archive/archive-keys-v1", tc_buf_slice(&ring));
    golden_make("archive/archive-encrypted-v1", tc_buf_slice(&object));
    tc_buf_deinit(&ring);
    tc_buf_deinit(&object);
}

static void put_golden(struct objstore *inner, const char *key, const char *name) {
    struct tc_buf bytes = {0};
    golden_read(name, &bytes);
    OK(objstore_put(inner, key, tc_buf_slice(&bytes)));
    tc_buf_deinit(&bytes);
}

static void test_encrypted_archive(void **state) {
    (void)state;
    struct sim_fs *disk = sim_fs_new(1);
    struct sim_clock clock;
    struct crypto_random_seeded random;
    struct objstore *inner = NULL;
    struct objstore_encryption_status status;
    struct tc_buf got = {0};
    sim_clock_init(&clock, 0, 0);
    OK(tc_fs_mkdir(sim_fs_fs(disk), "d"));
    OK(objstore_dir_new(sim_fs_fs(disk), "d", &inner));
    struct objstore_keys *keys =
        objstore_keys_new(NULL, crypto_random_seeded(&random, 1), &clock.clock);
    struct objstore *o = objstore_encrypted_new(inner, keys);
    if (golden_writing())
        write_golden(o, inner);
    put_golden(inner, RING, "archive/archive-keys-v1");
    put_golden(inner, OBJECT, "archive/archive-encrypted-v1");
    OK(objstore_get(o, OBJECT, &got));
    assert_true(tc_slice_eq(tc_buf_slice(&got), TC_SLICE_LIT(CONTENT)));
    OK(objstore_encryption_status(o, &status));
    assert_true(status.is_complete && status.ring.newest == 2);
    tc_buf_deinit(&got);
    objstore_free(o);
    objstore_keys_free(keys);
    sim_fs_free(disk);
}

int encrypted_archive_formats(void) {
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_encrypted_archive)};
    return cmocka_run_group_tests_name("encrypted archive", tests, NULL, NULL);
}
