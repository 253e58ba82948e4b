/* An encrypted store under the development key: its ring, identity, descriptor and log. */
#include "store_rig.h"

#include "crypto/random.h"
#include "engine/store/store_encryption.h"
#include "engine/store/store_import.h"

enum {
    SMALL_ITEMS = 9, /* encrypted files cannot be compressed */
};

static void copy_files(struct rig *r, void (*copy)(struct tc_fs *, const char *, const char *)) {
    copy(r->env.fs, "d/keys", "store/store-v2-keys.zst");
    copy(r->env.fs, "d/store", "store/store-v2-store.zst");
    copy(r->env.fs, "d/replica-0000000000000007.desc", "store/store-v2-desc.zst");
    copy(r->env.fs, "d/replica-0000000000000007.tree", "store/store-v2-tree.zst");
    copy(r->env.fs, "d/wal/seg-0000", "store/store-v2-seg-0000.zst");
}

/* The items are only in the log. */
static void test_write_encrypted_store(void **state) {
    (void)state;
    static struct rig r;
    struct crypto_random_seeded salts;
    struct tc_buf diag = {0};
    if (!golden_writing())
        skip();
    rig_init(&r);
    r.env.key_random = crypto_random_seeded(&salts, 1);
    rig_open(&r);
    OK(store_encrypt(r.store, &diag));
    rig_run(&r, 1000);
    rig_create_group(&r);
    rig_run(&r, 4000);
    for (int i = 0; i < SMALL_ITEMS; i++)
        rig_put_item(&r, i);
    copy_files(&r, golden_pack_file);
    tc_buf_deinit(&diag);
    rig_deinit(&r);
}

static void test_read_encrypted_store(void **state) {
    (void)state;
    static struct rig r;
    rig_init(&r);
    OK(tc_fs_mkdir(r.env.fs, "d/wal"));
    copy_files(&r, golden_unpack_file);
    rig_open(&r);
    assert_int_equal(store_encryption(r.store).oldest_generation, 1);
    rig_run(&r, 5000);
    rig_put_item(&r, SMALL_ITEMS);
    for (int i = 0; i <= SMALL_ITEMS; i++)
        rig_check_item(&r, i);
    rig_deinit(&r);
}

int encrypted_store_formats(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_write_encrypted_store),
        cmocka_unit_test(test_read_encrypted_store),
    };
    return cmocka_run_group_tests_name("encrypted store", tests, NULL, NULL);
}
