#include "crypto/wrap.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/crc32c.h"
#include "base/reader.h"
#include "crypto/cipher.h"
#include "crypto/crypto_private.h"

#include <stdio.h>

#define LABEL      "ring"
#define RING_MAGIC "TCKR"

enum {
    RING_VERSION = 1,
    CRC_BYTES = 4,
};

/* The envelope key, which encrypts the ring's keys, as one root key has wrapped it. */
struct wrapping {
    struct tc_slice name;
    struct tc_slice wrapped;
};

struct stored_ring {
    struct crypto_ring_info info;
    struct wrapping wrappings[CRYPTO_ROOT_KEYS_MAX];
    size_t wrapping_count;
    struct tc_slice header; /* everything before `keys`, which authenticates it */
    struct tc_slice keys;   /* a blob */
};

/* ---- parsing */

static bool parse_wrappings(struct tc_reader *r, struct stored_ring *s) {
    size_t len = 0;
    s->wrapping_count = tc_reader_u8(r);
    if (s->wrapping_count == 0 || s->wrapping_count > CRYPTO_ROOT_KEYS_MAX)
        return false;
    for (size_t i = 0; i < s->wrapping_count; i++) {
        struct wrapping *w = &s->wrappings[i];
        w->name = tc_reader_lenbytes(r);
        w->wrapped = tc_reader_lenbytes(r);
        if (!crypto_root_name_is_valid(w->name) || w->wrapped.len == 0 ||
            w->wrapped.len > CRYPTO_ROOT_WRAPPED_BYTES_MAX)
            return false;
        len += (size_t)snprintf(s->info.wrapped_by + len, sizeof s->info.wrapped_by - len, "%s%.*s",
                                len ? "," : "", TC_SLICE_ARGS(w->name));
    }
    return tc_reader_ok(r);
}

static tc_err parse(struct tc_slice bytes, struct stored_ring *s) {
    if (bytes.len < CRC_BYTES)
        return TC_ECORRUPT;
    struct tc_slice body = tc_slice(bytes.data, bytes.len - CRC_BYTES);
    struct tc_reader r = tc_reader(body), crc = tc_reader(tc_slice_from(bytes, body.len));
    if (tc_reader_u32(&crc) != tc_crc32c(0, body.data, body.len) ||
        !tc_slice_eq(tc_reader_bytes(&r, strlen(RING_MAGIC)), TC_SLICE_LIT(RING_MAGIC)))
        return TC_ECORRUPT;
    uint16_t version = tc_reader_u16(&r);
    if (version != RING_VERSION)
        return version > RING_VERSION ? TC_EUNSUPPORTED : TC_ECORRUPT;
    uint8_t purpose = tc_reader_u8(&r);
    uint32_t oldest = tc_reader_u32(&r), newest = tc_reader_u32(&r);
    if (purpose < CRYPTO_RING_STORE || purpose > CRYPTO_RING_SCRATCH || oldest == 0 ||
        newest < oldest || newest - oldest >= CRYPTO_RING_KEYS_MAX)
        return TC_ECORRUPT;
    *s = (struct stored_ring){.info = {.purpose = purpose, .oldest = oldest, .newest = newest}};
    if (!parse_wrappings(&r, s) ||
        r.rest.len != CRYPTO_STAMP_BYTES + (size_t)(newest - oldest + 1) * CRYPTO_KEY_BYTES)
        return TC_ECORRUPT;
    s->header = tc_slice(body.data, body.len - r.rest.len);
    s->keys = r.rest;
    return TC_OK;
}

tc_err crypto_ring_inspect(struct tc_slice wrapped, struct crypto_ring_info *ret_info) {
    struct stored_ring s;
    TC_TRY(parse(wrapped, &s));
    *ret_info = s.info;
    return TC_OK;
}

const struct crypto_root *crypto_root_for(const struct crypto_root *root, struct tc_slice wrapped) {
    struct stored_ring s;
    if (root == NULL && parse(wrapped, &s) == TC_OK &&
        tc_slice_eq(s.wrappings[0].name, TC_SLICE_LIT(CRYPTO_DEVELOPMENT_KEY_NAME)))
        return crypto_root_development();
    return root;
}

/* ---- wrapping */

/* A key service may permit encryption but not decryption. That must show now, and not at the next
 * restart. */
static tc_err wrap_and_verify(const struct crypto_root_key *k, struct crypto_random *random,
                              const struct crypto_key *key, struct tc_buf *ret_wrapped,
                              struct tc_buf *ret_why) {
    TC_TRY(k->wrap(k, random, key, ret_wrapped, ret_why));
    TC_ASSERT(ret_wrapped->len > 0 && ret_wrapped->len <= CRYPTO_ROOT_WRAPPED_BYTES_MAX);
    return crypto_root_key_verify(k, tc_buf_slice(ret_wrapped), key, ret_why);
}

static tc_err append_wrapping(struct tc_buf *header, const struct crypto_root_key *k,
                              struct crypto_random *random, const struct crypto_key *envelope,
                              struct tc_buf *ret_why) {
    struct tc_buf wrapped = {0}, why = {0};
    TC_ASSERT(crypto_root_name_is_valid(tc_slice_str(k->name)));
    tc_err err = wrap_and_verify(k, random, envelope, &wrapped, &why);
    if (err == TC_OK) {
        tc_buf_append_lenbytes(header, tc_slice_str(k->name));
        tc_buf_append_lenbytes(header, tc_buf_slice(&wrapped));
    } else {
        tc_buf_printf(ret_why, "cannot use the root key %s: %.*s", k->name,
                      TC_SLICE_ARGS(tc_buf_slice(&why)));
    }
    tc_buf_deinit(&wrapped);
    tc_buf_deinit(&why);
    return err;
}

static tc_err append_wrappings(struct tc_buf *header, const struct crypto_root *root,
                               struct crypto_random *random, const struct crypto_key *envelope,
                               struct tc_buf *ret_why) {
    size_t count_at = header->len;
    tc_buf_append_u8(header, 0);
    for (size_t i = 0; i < root->count; i++) {
        if (!crypto_root_key_wraps(root, i))
            continue;
        TC_TRY(append_wrapping(header, root->keys[i], random, envelope, ret_why));
        header->data[count_at]++;
    }
    return TC_OK;
}

tc_err crypto_ring_wrap(const struct crypto_ring *ring, const struct crypto_root *root,
                        struct crypto_random *random, struct tc_buf *ret_wrapped,
                        struct tc_buf *ret_why) {
    if (root == NULL) {
        tc_buf_append_str(ret_why, "there is no root key; set --root-key");
        return TC_EKEY;
    }
    struct tc_buf header = {0}, keys = {0};
    struct crypto_key envelope;
    crypto_random_fill(random, &envelope, sizeof envelope);
    uint32_t oldest = crypto__ring_export(ring, &keys);
    tc_buf_append_str(&header, RING_MAGIC);
    tc_buf_append_u16(&header, RING_VERSION);
    tc_buf_append_u8(&header, (uint8_t)crypto__ring_purpose(ring));
    tc_buf_append_u32(&header, oldest);
    tc_buf_append_u32(&header, oldest + (uint32_t)(keys.len / CRYPTO_KEY_BYTES - 1));
    tc_err err = append_wrappings(&header, root, random, &envelope, ret_why);
    if (err == TC_OK) {
        struct crypto_ring *outer = crypto__ring_of(&envelope);
        size_t start = ret_wrapped->len;
        tc_buf_append_slice(ret_wrapped, tc_buf_slice(&header));
        crypto_blob_encrypt(outer, LABEL, random, tc_buf_slice(&header), tc_buf_slice(&keys),
                            ret_wrapped);
        tc_buf_append_u32(ret_wrapped,
                          tc_crc32c(0, ret_wrapped->data + start, ret_wrapped->len - start));
        crypto_ring_free(outer);
    }
    crypto_wipe(&envelope, sizeof envelope);
    crypto_wipe_buf(&keys);
    tc_buf_deinit(&header);
    return err;
}

/* ---- unwrapping */

/* A key can outlive its name, as when a Vault mount moves or a KMS key has a replica in another
 * region. Keys of the same kind are therefore tried after those with the same name. */
enum match {
    MATCH_NAME,
    MATCH_KIND,
    MATCH_NONE,
};

static enum match match_of(const struct crypto_root_key *k, struct tc_slice wanted) {
    struct tc_slice name = tc_slice_str(k->name);
    if (k->unwrap == NULL)
        return MATCH_NONE;
    if (tc_slice_eq(name, wanted))
        return MATCH_NAME;
    return tc_slice_eq(tc_slice_cut(&name, ':'), tc_slice_cut(&wanted, ':')) ? MATCH_KIND
                                                                             : MATCH_NONE;
}

/* Appends "; KEY: REASON" to ret_attempts for each key that fails. */
static tc_err unwrap_envelope(const struct stored_ring *s, const struct crypto_root *root,
                              struct crypto_key *ret_envelope, struct tc_buf *ret_attempts) {
    tc_err result = TC_EKEY;
    for (enum match match = MATCH_NAME; match < MATCH_NONE; match++)
        for (size_t i = 0; i < root->count; i++)
            for (size_t j = 0; j < s->wrapping_count; j++) {
                const struct crypto_root_key *k = root->keys[i];
                if (match_of(k, s->wrappings[j].name) != match)
                    continue;
                tc_buf_printf(ret_attempts, "; %s: ", k->name);
                tc_err err = k->unwrap(k, s->wrappings[j].wrapped, ret_envelope, ret_attempts);
                if (err == TC_OK)
                    return TC_OK;
                if (err == TC_EUNAVAILABLE)
                    result = err;
            }
    return result;
}

static void explain_needed_key(const struct stored_ring *s, const struct crypto_root *root,
                               struct tc_slice attempts, struct tc_buf *ret_why) {
    tc_buf_append_str(ret_why, "the data is encrypted and needs the root key ");
    for (size_t i = 0; i < s->wrapping_count; i++)
        tc_buf_printf(ret_why, "%s%.*s", i ? " or " : "", TC_SLICE_ARGS(s->wrappings[i].name));
    if (root == NULL)
        tc_buf_append_str(ret_why, ", but --root-key is not set");
    else if (attempts.len == 0)
        tc_buf_printf(ret_why, ", but --root-key is %s", root->keys[0]->name);
    else
        tc_buf_append_slice(ret_why, attempts);
}

static tc_err decrypt_keys(const struct stored_ring *s, const struct crypto_key *envelope,
                           struct crypto_ring **ret_ring, struct tc_buf *ret_why) {
    struct crypto_ring *outer = crypto__ring_of(envelope);
    struct tc_buf keys = {0};
    tc_err err = crypto_blob_decrypt(outer, LABEL, s->header, s->keys, &keys);
    if (err == TC_OK)
        *ret_ring = crypto__ring_import(s->info.purpose, s->info.oldest, tc_buf_slice(&keys));
    else
        tc_buf_append_str(ret_why, "the key ring was modified after it had been wrapped");
    crypto_wipe_buf(&keys);
    crypto_ring_free(outer);
    return err;
}

tc_err crypto_ring_unwrap(struct tc_slice wrapped, enum crypto_ring_purpose purpose,
                          const struct crypto_root *root, struct crypto_ring **ret_ring,
                          struct tc_buf *ret_why) {
    struct stored_ring s;
    tc_err err = parse(wrapped, &s);
    if (err != TC_OK) {
        tc_buf_append_str(ret_why, err == TC_EUNSUPPORTED
                                       ? "the key ring was written by a later release of Tercet"
                                       : "the key ring is damaged");
        return err;
    }
    if (s.info.purpose != purpose) {
        tc_buf_append_str(ret_why, "the key ring belongs to another kind of data");
        return TC_EKEY;
    }
    struct crypto_key envelope;
    struct tc_buf attempts = {0};
    root = crypto_root_for(root, wrapped);
    err = root ? unwrap_envelope(&s, root, &envelope, &attempts) : TC_EKEY;
    if (err == TC_OK)
        err = decrypt_keys(&s, &envelope, ret_ring, ret_why);
    else
        explain_needed_key(&s, root, tc_buf_slice(&attempts), ret_why);
    crypto_wipe(&envelope, sizeof envelope);
    tc_buf_deinit(&attempts);
    return err;
}
