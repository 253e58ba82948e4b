#include "objstore/encrypted/format.h"

#include "base/assert.h"
#include "base/crc32c.h"
#include "base/reader.h"

#define OBJECT_MAGIC "TCRYPTO"
#define RECORD_MAGIC "TCAKEYS"
#define PLAIN_MAGIC  "TERC"
#define OBJECT_LABEL "archive object"
#define RECORD_LABEL "archive keys"

enum {
    CRC_BYTES = 4,
};

/* ---- the header and the checksum, which both forms share */

/* The checksum covers the name, so that a misplaced object is damage and not a wrong key. */
static uint32_t checksum(const char *name, struct tc_slice bytes) {
    return tc_crc32c(tc_crc32c(0, name, strlen(name)), bytes.data, bytes.len);
}

static void append_header(struct tc_buf *out, const char *magic, uint64_t ring_id) {
    TC_ASSERT(ring_id != 0);
    tc_buf_append_str(out, magic);
    tc_buf_append_u8(out, ENCRYPTED_FORMAT_VERSION);
    tc_buf_append_u64(out, ring_id);
}

/* On success, *ret_body reads from the ring id up to the checksum. */
static tc_err check_frame(const char *magic, const char *name, struct tc_slice stored,
                          struct tc_reader *ret_body) {
    if (stored.len < ENCRYPTED_HEADER_BYTES + CRYPTO_STAMP_BYTES + CRC_BYTES ||
        !tc_slice_has_prefix(stored, tc_slice_str(magic)))
        return TC_ECORRUPT;
    struct tc_reader r = tc_reader(stored);
    const struct tc_slice covered = tc_reader_bytes(&r, stored.len - CRC_BYTES);
    if (tc_reader_u32(&r) != checksum(name, covered))
        return TC_ECORRUPT;
    *ret_body = tc_reader(tc_slice_from(covered, strlen(magic)));
    return tc_reader_u8(ret_body) == ENCRYPTED_FORMAT_VERSION ? TC_OK : TC_EUNSUPPORTED;
}

/* ---- objects */

uint64_t encrypted_object_ring_id(struct tc_slice stored) {
    struct tc_reader r = tc_reader(stored);
    if (!tc_slice_eq(tc_reader_bytes(&r, strlen(OBJECT_MAGIC)), TC_SLICE_LIT(OBJECT_MAGIC)))
        return 0;
    (void)tc_reader_u8(&r);
    return tc_reader_u64(&r);
}

bool encrypted_object_has_plain_header(struct tc_slice stored) {
    return tc_slice_has_prefix(stored, TC_SLICE_LIT(PLAIN_MAGIC));
}

void encrypted_object_encode(const struct crypto_ring *ring, uint64_t ring_id,
                             struct crypto_random *random, const char *name, struct tc_slice plain,
                             struct tc_buf *out) {
    const size_t start = out->len;
    (void)tc_buf_reserve(out, ENCRYPTED_HEADER_BYTES + CRYPTO_STAMP_BYTES + plain.len + CRC_BYTES);
    append_header(out, OBJECT_MAGIC, ring_id);
    crypto_blob_encrypt(ring, OBJECT_LABEL, random, tc_slice_str(name), plain, out);
    tc_buf_append_u32(out, checksum(name, tc_slice_from(tc_buf_slice(out), start)));
}

tc_err encrypted_object_decode(const char *name, struct tc_slice stored,
                               struct encrypted_object *ret_object) {
    struct tc_reader r;
    TC_TRY(check_frame(OBJECT_MAGIC, name, stored, &r));
    ret_object->ring_id = tc_reader_u64(&r);
    ret_object->blob = r.rest;
    return TC_OK;
}

tc_err encrypted_object_decrypt(const struct encrypted_object *object,
                                const struct crypto_ring *ring, const char *name,
                                struct tc_buf *out) {
    return crypto_blob_decrypt(ring, OBJECT_LABEL, tc_slice_str(name), object->blob, out);
}

/* ---- versions of the ring */

void ring_record_encode(const struct ring_record *record, const struct crypto_ring *ring,
                        struct crypto_random *random, struct tc_buf *out) {
    const size_t start = out->len;
    struct tc_buf fields = {0};
    append_header(&fields, RECORD_MAGIC, record->ring_id);
    tc_buf_append_u64(&fields, record->version);
    tc_buf_append_u64(&fields, record->first_kept);
    tc_buf_append_u8(&fields, record->is_complete);
    tc_buf_append_u32(&fields, (uint32_t)record->wrapped.len);
    tc_buf_append_slice(&fields, record->wrapped);
    tc_buf_append_slice(out, tc_buf_slice(&fields));
    crypto_blob_encrypt(ring, RECORD_LABEL, random, tc_buf_slice(&fields), TC_SLICE_EMPTY, out);
    tc_buf_append_u32(out, checksum("", tc_slice_from(tc_buf_slice(out), start)));
    tc_buf_deinit(&fields);
}

tc_err ring_record_decode(struct tc_slice stored, struct ring_record *ret_record) {
    struct tc_reader r;
    struct ring_record record = {0};
    TC_TRY(check_frame(RECORD_MAGIC, "", stored, &r));
    record.ring_id = tc_reader_u64(&r);
    record.version = tc_reader_u64(&r);
    record.first_kept = tc_reader_u64(&r);
    const uint8_t is_complete = tc_reader_u8(&r);
    record.is_complete = is_complete;
    record.wrapped = tc_reader_bytes(&r, tc_reader_u32(&r));
    (void)tc_reader_bytes(&r, CRYPTO_STAMP_BYTES);
    if (!tc_reader_at_end(&r) || record.ring_id == 0 || is_complete > 1 || record.first_kept == 0 ||
        record.first_kept > record.version)
        return TC_ECORRUPT;
    TC_TRY(crypto_ring_inspect(record.wrapped, &record.info));
    *ret_record = record;
    return TC_OK;
}

bool ring_record_is_authentic(struct tc_slice stored, const struct crypto_ring *ring) {
    TC_ASSERT(stored.len > CRYPTO_STAMP_BYTES + CRC_BYTES);
    struct tc_buf nothing = {0};
    const struct tc_slice fields =
        tc_slice(stored.data, stored.len - CRYPTO_STAMP_BYTES - CRC_BYTES);
    const struct tc_slice stamp = tc_slice(tc_slice_end(fields), CRYPTO_STAMP_BYTES);
    tc_err err = crypto_blob_decrypt(ring, RECORD_LABEL, fields, stamp, &nothing);
    tc_buf_deinit(&nothing);
    return err == TC_OK;
}
