/* Decodes arbitrary bytes as an encrypted object and as a version of the archive's key ring, both
 * as they are and with a valid checksum appended. An unrelated ring must authenticate neither. The
 * bytes must also survive encryption. */
#include "base/assert.h"
#include "base/crc32c.h"
#include "objstore/encrypted/format.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void decode_both(struct tc_slice stored, const struct crypto_ring *ring) {
    struct encrypted_object object;
    struct ring_record record;
    struct tc_buf plain = {0};
    const uint64_t ring_id = encrypted_object_ring_id(stored);
    if (encrypted_object_decode("", stored, &object) == TC_OK) {
        TC_ASSERT(object.ring_id == ring_id);
        TC_ASSERT(encrypted_object_decrypt(&object, ring, "", &plain) == TC_EKEY && plain.len == 0);
    }
    if (ring_record_decode(stored, &record) == TC_OK)
        TC_ASSERT(record.version != 0 && !ring_record_is_authentic(stored, ring));
    tc_buf_deinit(&plain);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
    const uint32_t crc = tc_crc32c(0, data, size);
    struct crypto_random_seeded seeded;
    struct crypto_random *random = crypto_random_seeded(&seeded, UINT64_MAX - crc);
    struct crypto_ring *ring = crypto_ring_new(CRYPTO_RING_ARCHIVE, random);
    struct tc_buf stored = {0}, plain = {0};
    struct encrypted_object object;
    decode_both(tc_slice(data, size), ring);
    tc_buf_append(&stored, data, size);
    tc_buf_append_u32(&stored, crc);
    decode_both(tc_buf_slice(&stored), ring);

    tc_buf_clear(&stored);
    encrypted_object_encode(ring, 1, random, "name", tc_slice(data, size), &stored);
    TC_ASSERT(encrypted_object_decode("name", tc_buf_slice(&stored), &object) == TC_OK);
    TC_ASSERT(encrypted_object_decrypt(&object, ring, "name", &plain) == TC_OK);
    TC_ASSERT(tc_slice_eq(tc_buf_slice(&plain), tc_slice(data, size)));
    tc_buf_deinit(&stored);
    tc_buf_deinit(&plain);
    crypto_ring_free(ring);
    return 0;
}
