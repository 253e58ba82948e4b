#include "crypto/cipher.h"

#include "base/alloc.h"
#include "base/assert.h"
#include "base/reader.h"
#include "crypto/crypto_private.h"

#include <endian.h>
#include <limits.h>
#include <openssl/core_names.h>
#include <openssl/evp.h>
#include <pthread.h>

enum {
    SALT_OFFSET = 4,
    SALT_BYTES = 16,
    TAG_OFFSET = SALT_OFFSET + SALT_BYTES,
    TAG_BYTES = 16,
    NONCE_BYTES = 12,
};
static_assert(TAG_OFFSET + TAG_BYTES == CRYPTO_STAMP_BYTES, "the layout of a stamp");

/* The state for either encrypting or decrypting. Keying a context costs more than processing a
 * small unit, so both contexts keep their keys until the generation or the salt changes. */
struct direction {
    int encrypts;        /* as EVP_CipherInit_ex2 expects it */
    uint32_t generation; /* 0 before the first use */
    EVP_MAC_CTX *hmac;   /* keyed with the generation's key */
    uint8_t salt[SALT_BYTES];
    EVP_CIPHER_CTX *gcm; /* keyed with the write's key */
};

struct crypto_cipher {
    const struct crypto_ring *ring;
    const char *label;
    struct crypto_random *random;
    struct direction writing;
    struct direction reading;
    bool has_units; /* the current write has a salt and a last position */
    uint64_t last_position;
};

/* Fetching an algorithm takes a global lock, so it is done once for the process. */
static pthread_once_t fetch_once = PTHREAD_ONCE_INIT;
static EVP_CIPHER *gcm_algorithm;
static EVP_MAC *hmac_algorithm;

static void fetch_algorithms(void) {
    gcm_algorithm = EVP_CIPHER_fetch(NULL, "AES-256-GCM", NULL);
    hmac_algorithm = EVP_MAC_fetch(NULL, "HMAC", NULL);
    TC_ASSERT(gcm_algorithm != NULL && hmac_algorithm != NULL);
}

static void create_contexts(struct direction *d) {
    OSSL_PARAM digest[] = {
        OSSL_PARAM_construct_utf8_string(OSSL_MAC_PARAM_DIGEST, (char[]){"SHA256"}, 0),
        OSSL_PARAM_construct_end(),
    };
    pthread_once(&fetch_once, fetch_algorithms);
    d->hmac = EVP_MAC_CTX_new(hmac_algorithm);
    d->gcm = EVP_CIPHER_CTX_new();
    bool ok = d->hmac && d->gcm && EVP_MAC_CTX_set_params(d->hmac, digest) &&
              EVP_CipherInit_ex2(d->gcm, gcm_algorithm, NULL, NULL, d->encrypts, NULL);
    TC_ASSERT(ok);
}

/* Returns false, and changes nothing, if the ring lacks the generation. */
static bool load_generation(struct direction *d, const struct crypto_ring *ring,
                            uint32_t generation) {
    struct crypto_key key;
    if (!crypto__ring_key(ring, generation, &key))
        return false;
    if (d->hmac == NULL)
        create_contexts(d);
    bool ok = EVP_MAC_init(d->hmac, key.bytes, sizeof key, NULL);
    TC_ASSERT(ok);
    crypto_wipe(&key, sizeof key);
    d->generation = generation;
    return true;
}

static void derive_write_key(struct direction *d, const char *label) {
    struct crypto_key key;
    size_t len = 0;
    bool ok = EVP_MAC_init(d->hmac, NULL, 0, NULL) &&
              EVP_MAC_update(d->hmac, d->salt, SALT_BYTES) &&
              EVP_MAC_update(d->hmac, (const uint8_t *)label, strlen(label)) &&
              EVP_MAC_final(d->hmac, key.bytes, &len, sizeof key) &&
              EVP_CipherInit_ex2(d->gcm, NULL, key.bytes, NULL, d->encrypts, NULL);
    TC_ASSERT(ok && len == sizeof key);
    crypto_wipe(&key, sizeof key);
}

/* With a NULL output, the bytes are only authenticated. */
static bool feed(struct direction *d, struct tc_slice input, uint8_t *output) {
    int len = 0;
    TC_ASSERT(input.len <= INT_MAX);
    return input.len == 0 || EVP_CipherUpdate(d->gcm, output, &len, input.data, (int)input.len);
}

static void transform(struct direction *d, const struct crypto_unit *unit) {
    uint8_t nonce[NONCE_BYTES] = {0};
    uint64_t position = htole64(unit->position);
    memcpy(nonce, &position, sizeof position);
    TC_ASSERT(unit->output != NULL || unit->input.len == 0);
    bool ok = EVP_CipherInit_ex2(d->gcm, NULL, NULL, nonce, d->encrypts, NULL) &&
              feed(d, unit->context, NULL) && feed(d, unit->input, unit->output);
    TC_ASSERT(ok);
}

/* When decrypting, this verifies the tag. */
static bool finish(struct direction *d) {
    uint8_t unused[EVP_MAX_BLOCK_LENGTH];
    int len = 0;
    return EVP_CipherFinal_ex(d->gcm, unused, &len) > 0;
}

struct crypto_cipher *crypto_cipher_new(const struct crypto_ring *ring, const char *label,
                                        struct crypto_random *random) {
    struct crypto_cipher *c = tc_malloc(sizeof *c);
    TC_ASSERT(ring != NULL && label != NULL);
    *c = (struct crypto_cipher){
        .ring = ring, .label = label, .random = random, .writing.encrypts = 1};
    return c;
}

/* OpenSSL wipes the contexts that it frees. */
void crypto_cipher_free(struct crypto_cipher *c) {
    if (c == NULL)
        return;
    EVP_MAC_CTX_free(c->writing.hmac);
    EVP_MAC_CTX_free(c->reading.hmac);
    EVP_CIPHER_CTX_free(c->writing.gcm);
    EVP_CIPHER_CTX_free(c->reading.gcm);
    free(c);
}

uint32_t crypto_cipher_begin(struct crypto_cipher *c) {
    TC_ASSERT(c->random != NULL);
    /* Loading fails only if another thread has just replaced that generation. */
    while (c->writing.generation != crypto_ring_newest(c->ring))
        (void)load_generation(&c->writing, c->ring, crypto_ring_newest(c->ring));
    c->has_units = false;
    return c->writing.generation;
}

void crypto_cipher_encrypt(struct crypto_cipher *c, const struct crypto_unit *unit,
                           uint8_t ret_stamp[CRYPTO_STAMP_BYTES]) {
    struct direction *d = &c->writing;
    TC_ASSERT(d->generation != 0);
    if (!c->has_units || unit->position <= c->last_position) {
        crypto_random_fill(c->random, d->salt, SALT_BYTES);
        derive_write_key(d, c->label);
    }
    c->has_units = true;
    c->last_position = unit->position;
    transform(d, unit);
    bool ok = finish(d) && EVP_CIPHER_CTX_ctrl(d->gcm, EVP_CTRL_AEAD_GET_TAG, TAG_BYTES,
                                               ret_stamp + TAG_OFFSET) > 0;
    TC_ASSERT(ok);
    uint32_t generation = htole32(d->generation);
    memcpy(ret_stamp, &generation, sizeof generation);
    memcpy(ret_stamp + SALT_OFFSET, d->salt, SALT_BYTES);
}

static bool select_read_key(struct crypto_cipher *c, const uint8_t stamp[CRYPTO_STAMP_BYTES]) {
    struct direction *d = &c->reading;
    uint32_t generation = crypto_stamp_generation(stamp);
    bool is_loaded = generation == d->generation && generation >= crypto_ring_oldest(c->ring);
    if (is_loaded && memcmp(d->salt, stamp + SALT_OFFSET, SALT_BYTES) == 0)
        return true;
    if (!is_loaded && !load_generation(d, c->ring, generation))
        return false;
    memcpy(d->salt, stamp + SALT_OFFSET, SALT_BYTES);
    derive_write_key(d, c->label);
    return true;
}

tc_err crypto_cipher_decrypt(struct crypto_cipher *c, const struct crypto_unit *unit,
                             const uint8_t stamp[CRYPTO_STAMP_BYTES]) {
    struct direction *d = &c->reading;
    uint8_t tag[TAG_BYTES];
    memcpy(tag, stamp + TAG_OFFSET, sizeof tag);
    if (select_read_key(c, stamp)) {
        transform(d, unit);
        if (EVP_CIPHER_CTX_ctrl(d->gcm, EVP_CTRL_AEAD_SET_TAG, TAG_BYTES, tag) > 0 && finish(d))
            return TC_OK;
    }
    crypto_wipe(unit->output, unit->input.len);
    return TC_EKEY;
}

uint32_t crypto_stamp_generation(const uint8_t stamp[CRYPTO_STAMP_BYTES]) {
    struct tc_reader r = tc_reader(tc_slice(stamp, CRYPTO_STAMP_BYTES));
    return tc_reader_u32(&r);
}

void crypto_blob_encrypt(const struct crypto_ring *ring, const char *label,
                         struct crypto_random *random, struct tc_slice context,
                         struct tc_slice plain, struct tc_buf *ret_blob) {
    struct crypto_cipher *c = crypto_cipher_new(ring, label, random);
    uint8_t *stamp = tc_buf_extend(ret_blob, CRYPTO_STAMP_BYTES + plain.len);
    struct crypto_unit unit = {
        .context = context, .input = plain, .output = stamp + CRYPTO_STAMP_BYTES};
    crypto_cipher_begin(c);
    crypto_cipher_encrypt(c, &unit, stamp);
    crypto_cipher_free(c);
}

tc_err crypto_blob_decrypt(const struct crypto_ring *ring, const char *label,
                           struct tc_slice context, struct tc_slice blob,
                           struct tc_buf *ret_plain) {
    if (blob.len < CRYPTO_STAMP_BYTES || blob.len - CRYPTO_STAMP_BYTES > INT_MAX)
        return TC_ECORRUPT;
    struct crypto_cipher *c = crypto_cipher_new(ring, label, /* random= */ NULL);
    struct crypto_unit unit = {.context = context,
                               .input = tc_slice_from(blob, CRYPTO_STAMP_BYTES)};
    unit.output = tc_buf_reserve(ret_plain, unit.input.len);
    tc_err err = crypto_cipher_decrypt(c, &unit, blob.data);
    if (err == TC_OK)
        ret_plain->len += unit.input.len;
    crypto_cipher_free(c);
    return err;
}
