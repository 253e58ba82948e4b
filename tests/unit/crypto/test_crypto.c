/* The cipher, key rings, and wrapping under root keys that can fail. */
#include "base/crc32c.h"
#include "crypto/cipher.h"
#include "crypto/wrap.h"

#include <pthread.h>
#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

#define PLAIN   TC_SLICE_LIT("secret")
#define CONTEXT TC_SLICE_LIT("group")

enum {
    PLAIN_BYTES = 6,
    TAG_OFFSET = 20,
    ROTATIONS = 500,
};

static struct crypto_random *source;
static struct crypto_ring *ring;
static struct crypto_cipher *cipher;
static struct crypto_root *root;
static struct tc_buf wrapped, why;

static int set_up(void **state) {
    (void)state;
    source = crypto_random_system();
    ring = crypto_ring_new(CRYPTO_RING_STORE, source);
    cipher = crypto_cipher_new(ring, "log", source);
    root = crypto_root_seeded(1);
    crypto_cipher_begin(cipher);
    return 0;
}

static int tear_down(void **state) {
    (void)state;
    crypto_cipher_free(cipher);
    crypto_ring_free(ring);
    crypto_root_free(root);
    tc_buf_deinit(&wrapped);
    tc_buf_deinit(&why);
    return 0;
}

/* ---- the cipher */

struct stored {
    uint8_t stamp[CRYPTO_STAMP_BYTES];
    uint8_t bytes[PLAIN_BYTES];
};

static struct stored encrypt_at(struct crypto_cipher *c, uint64_t position) {
    struct stored s;
    crypto_cipher_encrypt(c, &(struct crypto_unit){position, CONTEXT, PLAIN, s.bytes}, s.stamp);
    return s;
}

static tc_err decrypt_at(struct crypto_cipher *c, uint64_t position, struct tc_slice context,
                         struct stored s) {
    const struct crypto_unit in_place = {position, context, tc_slice(s.bytes, PLAIN_BYTES),
                                         s.bytes};
    tc_err err = crypto_cipher_decrypt(c, &in_place, s.stamp);
    assert_memory_equal(s.bytes, err == TC_OK ? "secret" : "\0\0\0\0\0\0", PLAIN_BYTES);
    return err;
}

static void fill_by_counting(struct crypto_random *r, void *ret_bytes, size_t len) {
    static uint8_t next;
    (void)r;
    for (size_t i = 0; i < len; i++)
        ((uint8_t *)ret_bytes)[i] = next++;
}

/* Python's hmac and cryptography modules computed the expected bytes. */
static void matches_a_known_answer(void **state) {
    static const char expected[] =
        "\xbd\x17\xc7\x6d\xde\xcb\x39\xd4\x64\x4b\x21\xa8\xe8\x25\x4f\x14\x69\xf9\x12\xc6\x83\x66";
    struct crypto_random counting = {fill_by_counting};
    struct crypto_ring *known = crypto_ring_new(CRYPTO_RING_STORE, &counting);
    struct crypto_cipher *c = crypto_cipher_new(known, "log", &counting);
    (void)state;
    crypto_cipher_begin(c);
    struct stored s = encrypt_at(c, 7);
    assert_memory_equal(s.bytes, expected, PLAIN_BYTES);
    assert_memory_equal(s.stamp + TAG_OFFSET, &expected[PLAIN_BYTES],
                        CRYPTO_STAMP_BYTES - TAG_OFFSET);
    crypto_cipher_free(c);
    crypto_ring_free(known);
}

static void authenticates_every_bit_and_parameter(void **state) {
    struct crypto_cipher *other = crypto_cipher_new(ring, "tree", NULL);
    const struct stored s = encrypt_at(cipher, 7);
    (void)state;
    assert_int_equal(decrypt_at(other, 7, CONTEXT, (struct stored){0}), TC_EKEY);
    assert_int_equal(decrypt_at(other, 7, CONTEXT, s), TC_EKEY);
    assert_int_equal(decrypt_at(cipher, 7 + (UINT64_C(1) << 63), CONTEXT, s), TC_EKEY);
    assert_int_equal(decrypt_at(cipher, 7, TC_SLICE_EMPTY, s), TC_EKEY);
    for (size_t bit = 0; bit < 8 * sizeof s; bit++) {
        struct stored changed = s;
        ((uint8_t *)&changed)[bit / 8] ^= (uint8_t)(1u << bit % 8);
        assert_int_equal(decrypt_at(cipher, 7, CONTEXT, changed), TC_EKEY);
        assert_int_equal(decrypt_at(cipher, 7, CONTEXT, s), TC_OK);
    }
    crypto_cipher_free(other);
}

static void never_repeats_a_nonce(void **state) {
    (void)state;
    struct stored first = encrypt_at(cipher, 1), second = encrypt_at(cipher, 2);
    struct stored repeated = encrypt_at(cipher, 2), earlier = encrypt_at(cipher, 1);
    crypto_cipher_begin(cipher);
    struct stored next_write = encrypt_at(cipher, 9);
    assert_memory_equal(first.stamp, second.stamp, TAG_OFFSET);
    assert_memory_not_equal(second.stamp, repeated.stamp, TAG_OFFSET);
    assert_memory_not_equal(repeated.stamp, earlier.stamp, TAG_OFFSET);
    assert_memory_not_equal(earlier.stamp, next_write.stamp, TAG_OFFSET);
    assert_int_equal(decrypt_at(cipher, 2, CONTEXT, repeated), TC_OK);
}

static void authenticates_an_empty_blob(void **state) {
    struct tc_buf blob = {0}, plain = {0};
    (void)state;
    crypto_blob_encrypt(ring, "a", source, CONTEXT, TC_SLICE_EMPTY, &blob);
    assert_int_equal(crypto_blob_decrypt(ring, "a", CONTEXT, tc_buf_slice(&blob), &plain), TC_OK);
    assert_int_equal(crypto_blob_decrypt(ring, "a", PLAIN, tc_buf_slice(&blob), &plain), TC_EKEY);
    blob.len--;
    assert_int_equal(crypto_blob_decrypt(ring, "a", CONTEXT, tc_buf_slice(&blob), &plain),
                     TC_ECORRUPT);
    assert_int_equal(plain.len, 0);
    tc_buf_deinit(&blob);
    tc_buf_deinit(&plain);
}

/* ---- rings */

static void rotates_and_drops_generations(void **state) {
    struct crypto_ring *next = crypto_ring_copy(ring), *rival = crypto_ring_copy(ring);
    (void)state;
    assert_int_equal(crypto_ring_rotate(next, source), TC_OK);
    assert_int_equal(crypto_ring_rotate(rival, source), TC_OK);
    assert_int_equal(crypto_ring_update(ring, next), TC_OK);
    assert_int_equal(crypto_ring_update(ring, rival), TC_EKEY);
    struct stored old = encrypt_at(cipher, 0);
    assert_int_equal(crypto_stamp_generation(old.stamp), 1);
    assert_int_equal(crypto_cipher_begin(cipher), 2);
    assert_int_equal(decrypt_at(cipher, 0, CONTEXT, old), TC_OK);
    crypto_ring_drop_before(ring, 2);
    assert_int_equal(decrypt_at(cipher, 0, CONTEXT, old), TC_EKEY);
    assert_int_equal(decrypt_at(cipher, 0, CONTEXT, encrypt_at(cipher, 0)), TC_OK);
    crypto_ring_free(next);
    crypto_ring_free(rival);
}

static void *rotate_repeatedly(void *unused) {
    for (int i = 0; i < ROTATIONS; i++)
        assert_int_equal(crypto_ring_rotate(ring, source), TC_OK);
    return unused;
}

static void works_while_another_thread_rotates(void **state) {
    pthread_t thread;
    assert_int_equal(pthread_create(&thread, NULL, rotate_repeatedly, state), 0);
    do
        assert_int_equal(decrypt_at(cipher, 0, CONTEXT, encrypt_at(cipher, 0)), TC_OK);
    while (crypto_cipher_begin(cipher) <= ROTATIONS);
    pthread_join(thread, NULL);
}

/* ---- wrapping */

static tc_err wrap_with(const struct crypto_root *with) {
    tc_buf_clear(&wrapped);
    return crypto_ring_wrap(ring, with, source, &wrapped, &why);
}

static tc_err unwrap_with(const struct crypto_root *with) {
    struct crypto_ring *opened = NULL;
    tc_buf_clear(&why);
    tc_err err = crypto_ring_unwrap(tc_buf_slice(&wrapped), CRYPTO_RING_STORE, with, &opened, &why);
    assert_int_equal(why.len == 0, err == TC_OK);
    if (err == TC_OK)
        assert_int_equal(crypto_ring_update(opened, ring), TC_OK);
    crypto_ring_free(opened);
    return err;
}

static void names_the_key_that_is_needed(void **state) {
    struct crypto_root *other = crypto_root_seeded(2);
    const struct crypto_root both = {{other->keys[0], root->keys[0]}, 2};
    const struct crypto_root *wrong[] = {other, NULL, crypto_root_development()};
    const char *name = root->keys[0]->name;
    struct crypto_ring *opened = NULL;
    (void)state;
    assert_int_equal(wrap_with(root), TC_OK);
    for (size_t i = 0; i < 3; i++) {
        assert_int_equal(unwrap_with(wrong[i]), TC_EKEY);
        assert_non_null(memmem(why.data, why.len, name, strlen(name)));
    }
    assert_int_equal(
        crypto_ring_unwrap(tc_buf_slice(&wrapped), CRYPTO_RING_ARCHIVE, root, &opened, &why),
        TC_EKEY);
    assert_int_equal(unwrap_with(&both), TC_OK);
    assert_int_equal(wrap_with(&both), TC_OK);
    assert_int_equal(unwrap_with(root), TC_EKEY);
    root->keys[0]->is_recovery = true;
    assert_int_equal(wrap_with(&both), TC_OK);
    assert_int_equal(unwrap_with(root), TC_OK);
    crypto_root_free(other);
}

static void accepts_the_development_key_only_without_another(void **state) {
    (void)state;
    assert_int_equal(wrap_with(NULL), TC_EKEY);
    assert_int_equal(wrap_with(crypto_root_development()), TC_OK);
    assert_int_equal(unwrap_with(NULL), TC_OK);
    assert_int_equal(unwrap_with(root), TC_EKEY);
    root->keys[root->count++] = crypto_root_key_development();
    assert_int_equal(unwrap_with(root), TC_OK);
}

static tc_err time_out(const struct crypto_root_key *k, struct tc_slice bytes,
                       struct crypto_key *ret_key, struct tc_buf *ret_why) {
    (void)k;
    (void)bytes;
    (void)ret_key;
    tc_buf_append_str(ret_why, "timed out");
    return TC_EUNAVAILABLE;
}

static void distinguishes_an_outage_from_a_wrong_key(void **state) {
    (void)state;
    assert_int_equal(wrap_with(root), TC_OK);
    root->keys[0]->unwrap = time_out;
    root->keys[root->count++] = crypto_root_key_new(&(struct crypto_key){{1}});
    assert_int_equal(unwrap_with(root), TC_EUNAVAILABLE);
    assert_int_equal(wrap_with(root), TC_EUNAVAILABLE);
    assert_int_equal(wrapped.len, 0);
}

static void distinguishes_damage_from_tampering(void **state) {
    (void)state;
    for (size_t at = 0; wrap_with(root) == TC_OK && at < wrapped.len - 4; at++) {
        wrapped.data[at] ^= 1;
        assert_int_equal(unwrap_with(root), TC_ECORRUPT);
        wrapped.len -= 4;
        tc_buf_append_u32(&wrapped, tc_crc32c(0, wrapped.data, wrapped.len));
        struct crypto_ring_info info;
        tc_err parsed = crypto_ring_inspect(tc_buf_slice(&wrapped), &info);
        assert_int_equal(unwrap_with(root), parsed == TC_OK ? TC_EKEY : parsed);
    }
    assert_int_equal(unwrap_with(root), TC_OK);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)

int main(void) {
    const struct CMUnitTest tests[] = {
        TEST(matches_a_known_answer),
        TEST(authenticates_every_bit_and_parameter),
        TEST(never_repeats_a_nonce),
        TEST(authenticates_an_empty_blob),
        TEST(rotates_and_drops_generations),
        TEST(works_while_another_thread_rotates),
        TEST(names_the_key_that_is_needed),
        TEST(accepts_the_development_key_only_without_another),
        TEST(distinguishes_an_outage_from_a_wrong_key),
        TEST(distinguishes_damage_from_tampering),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
