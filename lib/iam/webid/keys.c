/* Public keys in JWK form, and the signatures that they verify (RFC 7518).
 *
 * OpenSSL's error queue is cleared after each use, because a stale error would make the thread's
 * next TLS call fail. */
#include "iam/webid/webid_private.h"

#include <openssl/core_names.h>
#include <openssl/ec.h>
#include <openssl/err.h>
#include <openssl/evp.h>
#include <openssl/param_build.h>

enum {
    RSA_BITS_MIN = 2048,
    RSA_BITS_MAX = 8192,
    RSA_EXPONENT_BITS_MAX = 64,
    P256_BYTES = 32,
};

/* Some issuers pad these values, although the standard forbids it. Empty if invalid. */
static struct tc_slice bytes_of(const struct json_node *jwk, const char *name,
                                struct tc_arena *arena) {
    struct tc_slice text = json_node_string(jwk, name), bytes;
    return webid__decode(tc_slice_cut(&text, '='), arena, &bytes) ? bytes : TC_SLICE_EMPTY;
}

static BIGNUM *new_integer(struct tc_slice bytes) {
    return BN_bin2bn(bytes.data, (int)bytes.len, NULL);
}

static EVP_PKEY *new_key(const char *type, OSSL_PARAM_BLD *builder) {
    OSSL_PARAM *params = OSSL_PARAM_BLD_to_param(builder);
    EVP_PKEY_CTX *ctx = EVP_PKEY_CTX_new_from_name(NULL, type, NULL);
    EVP_PKEY *key = NULL; /* stays NULL after a failure */
    if (params && ctx && EVP_PKEY_fromdata_init(ctx) == 1)
        (void)EVP_PKEY_fromdata(ctx, &key, EVP_PKEY_PUBLIC_KEY, params);
    EVP_PKEY_CTX_free(ctx);
    OSSL_PARAM_free(params);
    return key;
}

static bool is_sound_rsa(const BIGNUM *n, const BIGNUM *e) {
    return BN_num_bits(n) >= RSA_BITS_MIN && BN_num_bits(n) <= RSA_BITS_MAX && BN_is_odd(e) &&
           !BN_is_one(e) && BN_num_bits(e) <= RSA_EXPONENT_BITS_MAX;
}

static EVP_PKEY *new_rsa_key(const struct json_node *jwk, OSSL_PARAM_BLD *builder,
                             struct tc_arena *arena) {
    BIGNUM *n = new_integer(bytes_of(jwk, "n", arena));
    BIGNUM *e = new_integer(bytes_of(jwk, "e", arena));
    EVP_PKEY *key = NULL;
    if (n && e && is_sound_rsa(n, e) && OSSL_PARAM_BLD_push_BN(builder, OSSL_PKEY_PARAM_RSA_N, n) &&
        OSSL_PARAM_BLD_push_BN(builder, OSSL_PKEY_PARAM_RSA_E, e))
        key = new_key("RSA", builder);
    BN_free(n);
    BN_free(e);
    return key;
}

/* OpenSSL rejects a point that is not on the curve. */
static EVP_PKEY *new_ec_key(const struct json_node *jwk, OSSL_PARAM_BLD *builder,
                            struct tc_arena *arena) {
    const struct tc_slice x = bytes_of(jwk, "x", arena), y = bytes_of(jwk, "y", arena);
    if (!json_node_is(json_node_get(jwk, "crv"), "P-256") || x.len != P256_BYTES ||
        y.len != P256_BYTES)
        return NULL;
    uint8_t point[1 + 2 * P256_BYTES] = {POINT_CONVERSION_UNCOMPRESSED};
    memcpy(point + 1, x.data, P256_BYTES);
    memcpy(point + 1 + P256_BYTES, y.data, P256_BYTES);
    if (!OSSL_PARAM_BLD_push_utf8_string(builder, OSSL_PKEY_PARAM_GROUP_NAME, "P-256", 0) ||
        !OSSL_PARAM_BLD_push_octet_string(builder, OSSL_PKEY_PARAM_PUB_KEY, point, sizeof point))
        return NULL;
    return new_key("EC", builder);
}

static bool is_absent_or(const struct json_node *jwk, const char *name, const char *value) {
    const struct json_node *member = json_node_get(jwk, name);
    return member == NULL || json_node_is(member, value);
}

static void add_key(struct webid_keys *keys, const struct json_node *jwk, struct tc_arena *arena) {
    const struct json_node *type = json_node_get(jwk, "kty");
    const bool is_rsa = json_node_is(type, "RSA");
    if ((!is_rsa && !json_node_is(type, "EC")) || !is_absent_or(jwk, "use", "sig") ||
        !is_absent_or(jwk, "alg", is_rsa ? "RS256" : "ES256"))
        return;
    struct webid_key key = {.algorithm = is_rsa ? WEBID_RS256 : WEBID_ES256};
    OSSL_PARAM_BLD *builder = OSSL_PARAM_BLD_new();
    if (builder)
        key.public_key =
            is_rsa ? new_rsa_key(jwk, builder, arena) : new_ec_key(jwk, builder, arena);
    OSSL_PARAM_BLD_free(builder);
    ERR_clear_error();
    if (key.public_key == NULL)
        return;
    tc_buf_append_slice(&key.id, json_node_string(jwk, "kid"));
    keys->items[keys->count++] = key;
}

bool webid__keys_replace(struct webid_keys *keys, struct tc_slice document) {
    struct tc_arena arena = {0};
    const struct json_node *root, *list = NULL;
    if (json_node_parse(document, &arena, &root, NULL) == TC_OK)
        list = json_node_get(root, "keys");
    const bool valid = list && list->type == JSON_ARRAY && list->count <= WEBID__KEYS_MAX;
    if (valid) {
        webid__keys_deinit(keys);
        for (const struct json_node *jwk = list->first; jwk; jwk = jwk->next)
            add_key(keys, jwk, &arena);
    }
    tc_arena_deinit(&arena);
    return valid;
}

void webid__keys_deinit(struct webid_keys *keys) {
    for (size_t i = 0; i < keys->count; i++) {
        tc_buf_deinit(&keys->items[i].id);
        EVP_PKEY_free(keys->items[i].public_key);
    }
    keys->count = 0;
}

/* ---- signatures */

static bool verify(EVP_PKEY *key, struct tc_slice data, struct tc_slice signature) {
    EVP_MD_CTX *ctx = EVP_MD_CTX_new();
    const bool valid =
        ctx && EVP_DigestVerifyInit(ctx, NULL, EVP_sha256(), NULL, key) == 1 &&
        EVP_DigestVerify(ctx, signature.data, signature.len, data.data, data.len) == 1;
    EVP_MD_CTX_free(ctx);
    ERR_clear_error();
    return valid;
}

/* A token has the two integers side by side, and OpenSSL expects DER. */
static bool verify_ec(EVP_PKEY *key, struct tc_slice data, struct tc_slice signature) {
    if (signature.len != (size_t)2 * P256_BYTES)
        return false;
    ECDSA_SIG *pair = ECDSA_SIG_new();
    BIGNUM *r = new_integer(tc_slice(signature.data, P256_BYTES));
    BIGNUM *s = new_integer(tc_slice_from(signature, P256_BYTES));
    uint8_t *der = NULL;
    int der_len = 0;
    if (pair && ECDSA_SIG_set0(pair, r, s) == 1) {
        der_len = i2d_ECDSA_SIG(pair, &der);
    } else {
        BN_free(r);
        BN_free(s);
    }
    const bool valid = der_len > 0 && verify(key, data, tc_slice(der, (size_t)der_len));
    OPENSSL_free(der);
    ECDSA_SIG_free(pair);
    return valid;
}

static bool may_have_signed(const struct webid_key *key, const struct webid_token *token) {
    return key->algorithm == token->algorithm &&
           (token->key_id.len == 0 || key->id.len == 0 ||
            tc_slice_eq(tc_buf_slice(&key->id), token->key_id));
}

bool webid__keys_verify(const struct webid_keys *keys, const struct webid_token *token) {
    for (size_t i = 0; i < keys->count; i++) {
        const struct webid_key *key = &keys->items[i];
        if (!may_have_signed(key, token))
            continue;
        if (key->algorithm == WEBID_ES256
                ? verify_ec(key->public_key, token->signed_part, token->signature)
                : verify(key->public_key, token->signed_part, token->signature))
            return true;
    }
    return false;
}
