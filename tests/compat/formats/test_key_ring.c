/* A wrapped key ring with the generations 2 and 3, and a blob that it decrypts. */
#include "golden.h"

#include "crypto/cipher.h"
#include "crypto/wrap.h"

#define CONTEXT TC_SLICE_LIT("context")
#define CONTENT TC_SLICE_LIT("content")

static void test_written(void **state) {
    (void)state;
    struct crypto_random_seeded seeded;
    struct crypto_random *random = crypto_random_seeded(&seeded, 1);
    struct crypto_ring *ring = crypto_ring_new(CRYPTO_RING_STORE, random);
    struct tc_buf wrapped = {0}, blob = {0}, why = {0};
    OK(crypto_ring_rotate(ring, random));
    crypto_blob_encrypt(ring, "label", random, CONTEXT, CONTENT, &blob);
    OK(crypto_ring_rotate(ring, random));
    crypto_ring_drop_before(ring, 2);
    OK(crypto_ring_wrap(ring, crypto_root_development(), random, &wrapped, &why));
    golden_same("crypto/key-ring-v1", tc_buf_slice(&wrapped));
    golden_same("crypto/blob-v1", tc_buf_slice(&blob));
    crypto_ring_free(ring);
    tc_buf_deinit(&wrapped);
    tc_buf_deinit(&blob);
}

static void test_read(void **state) {
    (void)state;
    struct crypto_ring *ring = NULL;
    struct tc_buf wrapped = {0}, blob = {0}, plain = {0}, why = {0};
    golden_read("crypto/key-ring-v1", &wrapped);
    golden_read("crypto/blob-v1", &blob);
    OK(crypto_ring_unwrap(tc_buf_slice(&wrapped), CRYPTO_RING_STORE, NULL, &ring, &why));
    assert_true(crypto_ring_oldest(ring) == 2 && crypto_ring_newest(ring) == 3);
    OK(crypto_blob_decrypt(ring, "label", CONTEXT, tc_buf_slice(&blob), &plain));
    assert_true(tc_slice_eq(tc_buf_slice(&plain), CONTENT));
    crypto_ring_free(ring);
    tc_buf_deinit(&wrapped);
    tc_buf_deinit(&blob);
    tc_buf_deinit(&plain);
}

int key_ring_formats(void) {
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_written), cmocka_unit_test(test_read)};
    return cmocka_run_group_tests_name("key ring", tests, NULL, NULL);
}
