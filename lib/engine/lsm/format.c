#include "engine/lsm/format.h"

#include "base/crc32c.h"
#include "base/hash.h"
#include "base/reader.h"

#define CIPHER_LABEL "tree head"

static void fill_crc(struct tc_buf *out, size_t start) {
    uint32_t crc = tc_crc32c(0, out->data + start + sizeof crc, out->len - start - sizeof crc);
    memcpy(out->data + start, &crc, sizeof crc);
}

static bool read_crc(struct tc_reader *r) {
    uint32_t crc = tc_reader_u32(r);
    return tc_reader_ok(r) && crc == tc_crc32c(0, r->rest.data, r->rest.len);
}

void lsm_head_encode(const struct lsm_head *h, struct tc_buf *out) {
    size_t start = out->len;
    tc_buf_append_u32(out, 0);
    tc_buf_append_u32(out, LSM_HEAD_MAGIC);
    const uint64_t fields[] = {h->group_id,    h->last,         h->digest,
                               h->stamp.index, h->stamp.ballot, h->stamp.chain};
    for (size_t i = 0; i < sizeof fields / sizeof fields[0]; i++)
        tc_buf_append_u64(out, fields[i]);
    tc_buf_append_slice(out, h->stamp.blob);
    fill_crc(out, start);
}

tc_err lsm_head_decode(struct tc_slice bytes, struct lsm_head *ret_head) {
    struct tc_reader r = tc_reader(bytes);
    if (!read_crc(&r) || tc_reader_u32(&r) != LSM_HEAD_MAGIC)
        return TC_ECORRUPT;
    struct lsm_head h;
    h.group_id = tc_reader_u64(&r);
    h.last = tc_reader_u64(&r);
    h.digest = tc_reader_u64(&r);
    h.stamp.index = tc_reader_u64(&r);
    h.stamp.ballot = tc_reader_u64(&r);
    h.stamp.chain = tc_reader_u64(&r);
    h.stamp.blob = r.rest;
    if (!tc_reader_ok(&r) || r.rest.len > BTREE_BLOB_BYTES_MAX)
        return TC_ECORRUPT;
    *ret_head = h;
    return TC_OK;
}

uint32_t lsm_head_to_file(const struct btree_keys *keys, uint64_t group_id, struct tc_slice head,
                          struct tc_buf *out) {
    if (keys->ring == NULL) {
        tc_buf_append_slice(out, head);
        return 0;
    }
    const size_t start = out->len;
    tc_buf_append_u32(out, 0);
    tc_buf_append_u32(out, LSM_ENCRYPTED_HEAD_MAGIC);
    tc_buf_append_u64(out, group_id);
    crypto_blob_encrypt(keys->ring, CIPHER_LABEL, keys->random,
                        tc_slice(&group_id, sizeof group_id), head, out);
    fill_crc(out, start);
    return crypto_stamp_generation(out->data + start + LSM_HEAD_READABLE_BYTES);
}

tc_err lsm_head_from_file(const struct btree_keys *keys, uint64_t group_id, struct tc_slice file,
                          struct tc_buf *out, uint32_t *ret_generation) {
    struct tc_reader r = tc_reader(file);
    if (!read_crc(&r))
        return TC_ECORRUPT;
    if (tc_reader_u32(&r) != LSM_ENCRYPTED_HEAD_MAGIC) {
        tc_buf_append_slice(out, file);
        *ret_generation = 0;
        return TC_OK;
    }
    if (tc_reader_u64(&r) != group_id || !tc_reader_ok(&r))
        return TC_ECORRUPT;
    if (keys->ring == NULL)
        return TC_EKEY;
    TC_TRY(crypto_blob_decrypt(keys->ring, CIPHER_LABEL, tc_slice(&group_id, sizeof group_id),
                               r.rest, out));
    *ret_generation = crypto_stamp_generation(r.rest.data);
    return TC_OK;
}

void lsm_span_encode(const struct lsm_span *s, struct tc_buf *out) {
    tc_buf_append_u8(out, LSM_SPAN_VERSION);
    tc_buf_append_u64(out, s->first);
    tc_buf_append_u64(out, s->last);
    tc_buf_append_u64(out, s->digest_before);
    tc_buf_append_u64(out, s->digest);
    tc_buf_append_u64(out, s->bytes);
}

tc_err lsm_span_decode(struct tc_slice bytes, struct lsm_span *ret_span) {
    struct tc_reader r = tc_reader(bytes);
    struct lsm_span s;
    uint8_t version = tc_reader_u8(&r);
    s.first = tc_reader_u64(&r);
    s.last = tc_reader_u64(&r);
    s.digest_before = tc_reader_u64(&r);
    s.digest = tc_reader_u64(&r);
    s.bytes = tc_reader_u64(&r);
    if (!tc_reader_at_end(&r) || version != LSM_SPAN_VERSION || s.first > s.last)
        return TC_ECORRUPT;
    *ret_span = s;
    return TC_OK;
}

void lsm_entry_encode(const struct lsm_entry *e, struct tc_buf *out) {
    if (e->deleted)
        return;
    tc_buf_append_slice(out, e->value);
    tc_buf_append_u8(out, e->shadows);
}

struct lsm_entry lsm_entry_decode(struct tc_slice stored, bool in_run) {
    if (!in_run)
        return (struct lsm_entry){.value = stored};
    if (stored.len == 0)
        return (struct lsm_entry){.deleted = true, .shadows = true};
    return (struct lsm_entry){.value = tc_slice(stored.data, stored.len - 1),
                              .shadows = stored.data[stored.len - 1] != 0};
}

uint64_t lsm_digest(const struct btree_sums *sums, uint64_t digest_before) {
    return tc_hash64(tc_slice(sums, sizeof *sums), digest_before);
}
