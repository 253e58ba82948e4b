/* Decodes arbitrary bytes as the content of a store's key file, and of an encrypted descriptor. */
#include "base/assert.h"
#include "crypto/wrap.h"
#include "engine/store/cluster/key_file.h"
#include "engine/store/replica/descriptor_file.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void try_key_file(struct tc_slice bytes) {
    struct store_key_file file;
    struct crypto_ring_info info;
    if (store__key_file_decode(bytes, &file) != TC_OK)
        return;
    if (crypto_ring_inspect(tc_buf_slice(&file.wrapped), &info) == TC_OK)
        TC_ASSERT(info.oldest >= 1 && info.oldest <= info.newest);
    tc_buf_deinit(&file.wrapped);
}

/* No input has a valid tag, so only plain content may be accepted. */
static void try_descriptor(struct tc_slice bytes) {
    struct crypto_random_seeded salts;
    struct crypto_ring *ring = crypto_ring_new(CRYPTO_RING_STORE, crypto_random_seeded(&salts, 1));
    struct tc_buf content = {0};
    tc_buf_append_slice(&content, bytes);
    const uint32_t generation = store__desc_generation(bytes);
    if (store__desc_decrypt(ring, "another name", &content) == TC_OK)
        TC_ASSERT(generation == 0 && tc_slice_eq(tc_buf_slice(&content), bytes));
    tc_buf_deinit(&content);
    crypto_ring_free(ring);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
    try_key_file(tc_slice(data, size));
    try_descriptor(tc_slice(data, size));
    return 0;
}
