#include "crypto/root.h"

#include "base/alloc.h"
#include "base/assert.h"
#include "base/reader.h"
#include "crypto/cipher.h"
#include "crypto/crypto_private.h"

#include <inttypes.h>
#include <openssl/crypto.h>
#include <openssl/sha.h>
#include <pthread.h>
#include <stdio.h>

#define LABEL           "root"
#define DEVELOPMENT_KEY "tercet-published-development-key"
static_assert(sizeof DEVELOPMENT_KEY - 1 == CRYPTO_KEY_BYTES, "the text is the key");

/* A root key whose bytes are in this process. */
struct local_key {
    struct crypto_root_key base;
    struct crypto_ring *ring;
};

static struct local_key *local_key_of(const struct crypto_root_key *k) {
    return TC_CONTAINER(k, struct local_key, base);
}

static tc_err wrap_locally(const struct crypto_root_key *k, struct crypto_random *random,
                           const struct crypto_key *key, struct tc_buf *ret_wrapped,
                           struct tc_buf *ret_why) {
    (void)ret_why;
    crypto_blob_encrypt(local_key_of(k)->ring, LABEL, random, TC_SLICE_EMPTY,
                        tc_slice(key, sizeof *key), ret_wrapped);
    return TC_OK;
}

static tc_err unwrap_locally(const struct crypto_root_key *k, struct tc_slice wrapped,
                             struct crypto_key *ret_key, struct tc_buf *ret_why) {
    struct tc_buf plain = {0};
    tc_err err = crypto_blob_decrypt(local_key_of(k)->ring, LABEL, TC_SLICE_EMPTY, wrapped, &plain);
    bool fits = err == TC_OK && plain.len == sizeof *ret_key;
    if (fits)
        memcpy(ret_key, plain.data, sizeof *ret_key);
    else
        tc_buf_append_str(ret_why, "wrong key");
    crypto_wipe_buf(&plain);
    return fits ? TC_OK : TC_EKEY;
}

static void free_local_key(struct crypto_root_key *k) {
    crypto_ring_free(local_key_of(k)->ring);
    free(local_key_of(k));
}

void crypto_root_key_set_name(struct crypto_root_key *k, const char *kind, struct tc_slice bytes) {
    uint8_t hash[SHA256_DIGEST_LENGTH];
    bool ok = SHA256(bytes.data, bytes.len, hash) != NULL;
    TC_ASSERT(ok);
    struct tc_reader r = tc_reader(tc_slice(hash, sizeof hash));
    snprintf(k->name, sizeof k->name, "%s:%016" PRIx64, kind, tc_reader_u64be(&r));
}

struct crypto_root_key *crypto_root_key_new(const struct crypto_key *key) {
    struct local_key *k = tc_malloc(sizeof *k);
    *k = (struct local_key){
        .base = {.wrap = wrap_locally, .unwrap = unwrap_locally, .free = free_local_key},
        .ring = crypto__ring_of(key)};
    crypto_root_key_set_name(&k->base, "file", tc_slice(key, sizeof *key));
    return &k->base;
}

struct crypto_root_key *crypto_root_key_development(void) {
    struct crypto_key key;
    memcpy(&key, DEVELOPMENT_KEY, sizeof key);
    struct crypto_root_key *k = crypto_root_key_new(&key);
    snprintf(k->name, sizeof k->name, CRYPTO_DEVELOPMENT_KEY_NAME);
    return k;
}

tc_err crypto_root_key_verify(const struct crypto_root_key *k, struct tc_slice wrapped,
                              const struct crypto_key *expected, struct tc_buf *ret_why) {
    struct crypto_key key;
    if (k->unwrap == NULL)
        return TC_OK;
    tc_err err = k->unwrap(k, wrapped, &key, ret_why);
    if (err == TC_OK && CRYPTO_memcmp(&key, expected, sizeof key) != 0) {
        tc_buf_append_str(ret_why, "unwrapping did not return what had been wrapped");
        err = TC_EKEY;
    }
    crypto_wipe(&key, sizeof key);
    return err;
}

struct crypto_root *crypto_root_new(struct crypto_root_key *first) {
    struct crypto_root *root = tc_malloc(sizeof *root);
    TC_ASSERT(first->unwrap != NULL);
    *root = (struct crypto_root){.keys = {first}, .count = 1};
    return root;
}

struct crypto_root *crypto_root_seeded(uint64_t seed) {
    struct crypto_random_seeded source;
    struct crypto_key key;
    crypto_random_fill(crypto_random_seeded(&source, seed), &key, sizeof key);
    return crypto_root_new(crypto_root_key_new(&key));
}

void crypto_root_free(struct crypto_root *root) {
    for (size_t i = 0; root && i < root->count; i++)
        root->keys[i]->free(root->keys[i]);
    free(root);
}

static struct crypto_root *development_root;

static void create_development_root(void) {
    development_root = crypto_root_new(crypto_root_key_development());
}

const struct crypto_root *crypto_root_development(void) {
    static pthread_once_t once = PTHREAD_ONCE_INIT;
    pthread_once(&once, create_development_root);
    return development_root;
}

bool crypto_root_is_development(const struct crypto_root *root) {
    return root != NULL && strcmp(root->keys[0]->name, CRYPTO_DEVELOPMENT_KEY_NAME) == 0;
}

void crypto_root_names(const struct crypto_root *root, char ret_names[CRYPTO_ROOT_NAMES_BYTES]) {
    size_t len = 0;
    ret_names[0] = 0;
    for (size_t i = 0; root && i < root->count; i++)
        if (crypto_root_key_wraps(root, i))
            len += (size_t)snprintf(ret_names + len, CRYPTO_ROOT_NAMES_BYTES - len, "%s%s",
                                    len ? "," : "", root->keys[i]->name);
}

bool crypto_root_name_is_valid(struct tc_slice name) {
    for (size_t i = 0; i < name.len; i++)
        if (name.data[i] <= ' ' || name.data[i] > '~' || strchr(",\"\\", name.data[i]))
            return false;
    return name.len > 0 && name.len < CRYPTO_ROOT_NAME_BYTES;
}
