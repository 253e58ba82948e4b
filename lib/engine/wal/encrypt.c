#include "engine/wal/encrypt.h"

#include "base/crc32c.h"
#include "base/reader.h"

enum {
    CONTEXT_OFFSET = 12, /* in the header: everything after the magic number and the checksums */
};

static_assert(WAL_ENCRYPTION_BYTES == CRYPTO_STAMP_BYTES + WAL_HASHES_BYTES, "see encrypt.h");

struct crypto_cipher *wal__cipher_new(const struct crypto_ring *ring,
                                      struct crypto_random *random) {
    return ring ? crypto_cipher_new(ring, "log", random) : NULL;
}

/* Positions ascend within a batch. They do not depend on the offset, so a misdirected write still
 * decrypts, and is then recognized as damage. */
static uint64_t position_of(const struct wal_header *h) {
    return h->rec.type == WAL_FRAME_HEAD ? 0 : h->rec.type == WAL_FRAME_TAIL ? UINT64_MAX : h->lsn;
}

static struct tc_slice context_of(const uint8_t *record) {
    return tc_slice(record + CONTEXT_OFFSET, WAL_HEADER_BYTES - CONTEXT_OFFSET);
}

void wal__record_encrypt(struct crypto_cipher *cipher, struct wal_header h, uint8_t *record) {
    uint8_t *stamp = record + WAL_HEADER_BYTES, *secret = stamp + CRYPTO_STAMP_BYTES;
    const struct crypto_unit unit = {.position = position_of(&h),
                                     .context = context_of(record),
                                     .input = tc_slice(secret, WAL_HASHES_BYTES + h.body_len),
                                     .output = secret};
    wal__hashes_encode(&h.rec, secret);
    h.encrypted = true;
    h.rec.chain = 0;
    h.body_len += WAL_ENCRYPTION_BYTES;
    wal__header_encode(&h, record); /* the context must exist before the checksum can */
    crypto_cipher_encrypt(cipher, &unit, stamp);
    h.rec.body_crc = tc_crc32c(0, stamp, h.body_len);
    wal__header_encode(&h, record);
}

tc_err wal__record_decrypt(struct crypto_cipher *cipher, struct wal_header *h,
                           struct tc_slice *body, struct tc_buf *scratch) {
    if (!h->encrypted)
        return TC_OK;
    if (body->len < WAL_ENCRYPTION_BYTES)
        return TC_ECORRUPT;
    if (cipher == NULL)
        return TC_EKEY;
    struct crypto_unit unit = {.position = position_of(h),
                               .context = context_of(body->data - WAL_HEADER_BYTES),
                               .input = tc_slice_from(*body, CRYPTO_STAMP_BYTES)};
    tc_buf_clear(scratch);
    unit.output = tc_buf_extend(scratch, unit.input.len);
    TC_TRY(crypto_cipher_decrypt(cipher, &unit, body->data));
    struct tc_reader r = tc_reader(tc_buf_slice(scratch));
    h->rec.chain = tc_reader_u64(&r);
    h->rec.body_crc = tc_reader_u32(&r);
    h->body_len = (uint32_t)r.rest.len;
    *body = r.rest;
    return tc_crc32c(0, body->data, body->len) == h->rec.body_crc ? TC_OK : TC_ECORRUPT;
}
