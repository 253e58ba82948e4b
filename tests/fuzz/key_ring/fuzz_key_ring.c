/* A wrapped key ring is rejected with a reason, or has the generations that its header lists. The
 * input lacks the checksum, which would reject nearly every mutation. */
#include "base/assert.h"
#include "base/crc32c.h"
#include "crypto/wrap.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t len);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t len) {
    struct tc_buf bytes = {0}, why = {0};
    struct crypto_ring_info info = {0};
    struct crypto_ring *ring = NULL;
    tc_buf_append(&bytes, data, len);
    tc_buf_append_u32(&bytes, tc_crc32c(0, data, len));
    tc_err parsed = crypto_ring_inspect(tc_buf_slice(&bytes), &info);
    tc_err err = crypto_ring_unwrap(tc_buf_slice(&bytes), info.purpose, NULL, &ring, &why);
    TC_ASSERT(err == parsed || (parsed == TC_OK && err == TC_EKEY));
    TC_ASSERT((err == TC_OK) == (why.len == 0));
    if (err == TC_OK)
        TC_ASSERT(crypto_ring_oldest(ring) == info.oldest &&
                  crypto_ring_newest(ring) == info.newest);
    crypto_ring_free(ring);
    tc_buf_deinit(&bytes);
    tc_buf_deinit(&why);
    return 0;
}
