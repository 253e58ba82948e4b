#include "iam/sts/token.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/encode.h"
#include "base/reader.h"
#include "crypto/cipher.h"
#include "crypto/secret.h"
#include "proto/arena.h"

struct iam_context_key sts_context_key(struct tc_arena *arena, struct tc_slice name,
                                       struct tc_slice value) {
    struct tc_slice *item = tc_arena_alloc(arena, sizeof *item);
    TC_ASSERT(item != NULL);
    *item = value;
    return (struct iam_context_key){name, {item, 1}};
}

static void encode_session(const struct sts_token *t, struct tc_buf *out) {
    const struct iam_session *s = &t->session;
    TC_ASSERT(s->policy_id_count <= STS_POLICY_ARNS_MAX && s->key_count <= STS_CONTEXT_KEYS_MAX);
    tc_buf_append_u64(out, t->expires_ms);
    tc_buf_append_lenbytes(out, t->key_id);
    tc_buf_append_lenbytes(out, t->secret);
    tc_buf_append_lenbytes(out, t->parent_key_id);
    tc_buf_append_lenbytes(out, s->entity_id);
    tc_buf_append_lenbytes(out, s->name);
    tc_buf_append_lenbytes(out, s->policy);
    tc_buf_append_u8(out, (uint8_t)s->policy_id_count);
    for (size_t i = 0; i < s->policy_id_count; i++)
        tc_buf_append_lenbytes(out, tc_slice_str(s->policy_ids[i]));
    tc_buf_append_u8(out, (uint8_t)s->key_count);
    for (size_t i = 0; i < s->key_count; i++) {
        TC_ASSERT(s->keys[i].values.count == 1);
        tc_buf_append_lenbytes(out, s->keys[i].name);
        tc_buf_append_lenbytes(out, s->keys[i].values.items[0]);
    }
}

static bool decode_session(struct tc_slice bytes, struct tc_arena *arena, struct sts_token *t) {
    struct tc_reader r = tc_reader(bytes);
    struct iam_session *s = &t->session;
    t->expires_ms = tc_reader_u64(&r);
    t->key_id = tc_reader_lenbytes(&r);
    t->secret = tc_reader_lenbytes(&r);
    t->parent_key_id = tc_reader_lenbytes(&r);
    s->entity_id = tc_reader_lenbytes(&r);
    s->name = tc_reader_lenbytes(&r);
    s->policy = tc_reader_lenbytes(&r);
    s->policy_id_count = tc_reader_u8(&r);
    char **ids = tc_arena_calloc(arena, s->policy_id_count, sizeof *ids);
    for (size_t i = 0; i < s->policy_id_count; i++)
        ids[i] = proto_arena_text(arena, tc_reader_lenbytes(&r));
    s->key_count = tc_reader_u8(&r);
    struct iam_context_key *keys = tc_arena_calloc(arena, s->key_count, sizeof *keys);
    for (size_t i = 0; i < s->key_count; i++) {
        const struct tc_slice name = tc_reader_lenbytes(&r);
        keys[i] = sts_context_key(arena, name, tc_reader_lenbytes(&r));
    }
    s->policy_ids = ids;
    s->keys = keys;
    return tc_reader_at_end(&r) && s->policy_id_count <= STS_POLICY_ARNS_MAX &&
           s->key_count <= STS_CONTEXT_KEYS_MAX;
}

void sts_token_write(const struct sts_token *token, const struct crypto_ring *ring,
                     struct crypto_random *random, struct tc_buf *out) {
    struct tc_buf plain = {0}, bytes = {0};
    uint8_t header[STS_TOKEN_HEADER_BYTES];
    tc_buf_append_u8(&bytes, STS_TOKEN_VERSION);
    tc_buf_append_u32(&bytes, token->change_count);
    tc_buf_append_u64(&bytes, token->session.issued_ms);
    memcpy(header, bytes.data, sizeof header); /* `bytes` moves when it grows */
    encode_session(token, &plain);
    crypto_blob_encrypt(ring, STS_TOKEN_LABEL, random, tc_slice(header, sizeof header),
                        tc_buf_slice(&plain), &bytes);
    tc_base64_append(out, tc_buf_slice(&bytes));
    crypto_wipe_buf(&plain);
    tc_buf_deinit(&bytes);
}

tc_err sts_token_read(struct tc_slice text, const struct crypto_ring *ring, struct tc_arena *arena,
                      struct sts_token *ret_token) {
    uint8_t bytes[STS_TOKEN_CHARS_MAX / 4 * 3];
    size_t len;
    *ret_token = (struct sts_token){0};
    if (text.len == 0 || text.len > STS_TOKEN_CHARS_MAX || !tc_base64_decode(text, bytes, &len) ||
        len <= STS_TOKEN_HEADER_BYTES + CRYPTO_STAMP_BYTES || bytes[0] != STS_TOKEN_VERSION)
        return TC_EINVAL;
    struct tc_reader r = tc_reader(tc_slice(bytes + 1, len - 1));
    ret_token->change_count = tc_reader_u32(&r);
    ret_token->session.issued_ms = tc_reader_u64(&r);
    if (ring == NULL)
        return TC_EKEY;
    struct tc_buf plain = {0};
    tc_err err = crypto_blob_decrypt(ring, STS_TOKEN_LABEL, tc_slice(bytes, STS_TOKEN_HEADER_BYTES),
                                     r.rest, &plain);
    if (err == TC_OK)
        ret_token->generation = crypto_stamp_generation(r.rest.data);
    if (err == TC_OK &&
        !decode_session(tc_arena_dup(arena, tc_buf_slice(&plain)), arena, ret_token))
        err = TC_EINVAL;
    crypto_wipe_buf(&plain);
    return err;
}
