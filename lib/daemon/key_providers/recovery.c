/* Recovery keys: RSA-OAEP with SHA-256. Wrapping needs only the public key, so the private key can
 * stay offline. */
#include "base/alloc.h"
#include "base/assert.h"
#include "daemon/key_providers/rootkey_private.h"

#include <openssl/decoder.h>
#include <openssl/err.h>
#include <openssl/rsa.h>
#include <openssl/x509.h>

enum {
    MODULUS_BITS_MIN = 2048,
    MODULUS_BYTES_MAX = OPENSSL_RSA_MAX_MODULUS_BITS / 8,
};

struct recovery_key {
    struct crypto_root_key base;
    EVP_PKEY *rsa;
};

static struct recovery_key *recovery_key_of(const struct crypto_root_key *k) {
    return TC_CONTAINER(k, struct recovery_key, base);
}

static EVP_PKEY_CTX *begin_oaep(const struct crypto_root_key *k, int (*init)(EVP_PKEY_CTX *ctx)) {
    EVP_PKEY_CTX *ctx = EVP_PKEY_CTX_new(recovery_key_of(k)->rsa, NULL);
    bool ok = ctx && init(ctx) > 0 &&
              EVP_PKEY_CTX_set_rsa_padding(ctx, RSA_PKCS1_OAEP_PADDING) > 0 &&
              EVP_PKEY_CTX_set_rsa_oaep_md(ctx, EVP_sha256()) > 0;
    TC_ASSERT(ok);
    return ctx;
}

static tc_err wrap(const struct crypto_root_key *k, struct crypto_random *random,
                   const struct crypto_key *key, struct tc_buf *ret_wrapped,
                   struct tc_buf *ret_why) {
    (void)random; /* OpenSSL draws the padding itself */
    EVP_PKEY_CTX *ctx = begin_oaep(k, EVP_PKEY_encrypt_init);
    uint8_t wrapped[MODULUS_BYTES_MAX];
    size_t len = sizeof wrapped;
    bool ok = EVP_PKEY_encrypt(ctx, wrapped, &len, key->bytes, sizeof *key) > 0;
    if (ok)
        tc_buf_append(ret_wrapped, wrapped, len);
    else
        tc_buf_append_str(ret_why, "the RSA key is invalid");
    EVP_PKEY_CTX_free(ctx);
    ERR_clear_error();
    return ok ? TC_OK : TC_EKEY;
}

static tc_err unwrap(const struct crypto_root_key *k, struct tc_slice wrapped,
                     struct crypto_key *ret_key, struct tc_buf *ret_why) {
    EVP_PKEY_CTX *ctx = begin_oaep(k, EVP_PKEY_decrypt_init);
    uint8_t plain[MODULUS_BYTES_MAX];
    size_t len = sizeof plain;
    bool ok =
        EVP_PKEY_decrypt(ctx, plain, &len, wrapped.data, wrapped.len) > 0 && len == sizeof *ret_key;
    if (ok)
        memcpy(ret_key, plain, len);
    else
        tc_buf_append_str(ret_why, "wrong key");
    crypto_wipe(plain, sizeof plain);
    EVP_PKEY_CTX_free(ctx);
    ERR_clear_error();
    return ok ? TC_OK : TC_EKEY;
}

static void free_key(struct crypto_root_key *k) {
    EVP_PKEY_free(recovery_key_of(k)->rsa);
    free(recovery_key_of(k));
}

/* Returns NULL unless the text holds a public or private key of a usable size. */
static EVP_PKEY *parse_pem(struct tc_slice text) {
    EVP_PKEY *rsa = NULL;
    OSSL_DECODER_CTX *ctx = OSSL_DECODER_CTX_new_for_pkey(&rsa, "PEM", NULL, "RSA", 0, NULL, NULL);
    bool ok = ctx && OSSL_DECODER_from_data(ctx, &text.data, &text.len) &&
              EVP_PKEY_get_bits(rsa) >= MODULUS_BITS_MIN &&
              EVP_PKEY_get_size(rsa) <= MODULUS_BYTES_MAX;
    OSSL_DECODER_CTX_free(ctx);
    ERR_clear_error();
    if (!ok)
        EVP_PKEY_free(rsa);
    return ok ? rsa : NULL;
}

static bool is_private(EVP_PKEY *rsa) {
    EVP_PKEY_CTX *ctx = EVP_PKEY_CTX_new(rsa, NULL);
    bool found = ctx && EVP_PKEY_private_check(ctx) > 0;
    EVP_PKEY_CTX_free(ctx);
    ERR_clear_error();
    return found;
}

static struct crypto_root_key *new_key(EVP_PKEY *rsa) {
    struct recovery_key *k = tc_malloc(sizeof *k);
    uint8_t *public_key = NULL;
    int len = i2d_PUBKEY(rsa, &public_key);
    TC_ASSERT(len > 0);
    *k = (struct recovery_key){.base = {.is_recovery = true,
                                        .wrap = wrap,
                                        .unwrap = is_private(rsa) ? unwrap : NULL,
                                        .free = free_key},
                               .rsa = rsa};
    crypto_root_key_set_name(&k->base, "recovery", tc_slice(public_key, (size_t)len));
    OPENSSL_free(public_key);
    return &k->base;
}

struct crypto_root_key *rootkey__open_recovery(const struct rootkey_url *url,
                                               struct tc_buf *ret_why) {
    struct tc_buf storage = {0};
    struct tc_slice text;
    bool was_read = rootkey__read_text(url->key, &storage, &text, ret_why);
    EVP_PKEY *rsa = was_read ? parse_pem(text) : NULL;
    if (was_read && rsa == NULL)
        tc_buf_printf(ret_why,
                      "%s is not a recovery key, which is an RSA key of at least %d bits in PEM "
                      "format without a passphrase",
                      url->key, MODULUS_BITS_MIN);
    crypto_wipe_buf(&storage);
    return rsa ? new_key(rsa) : NULL;
}
