#include "crypto/scratch.h"

void crypto_scratch_deinit(struct crypto_scratch *s) {
    crypto_cipher_free(s->cipher);
    crypto_ring_free(s->ring);
    *s = (struct crypto_scratch){0};
}

void crypto_scratch_encrypt(struct crypto_scratch *s, uint64_t position, struct tc_slice plain,
                            struct tc_buf *out) {
    if (s->ring == NULL) {
        s->ring = crypto_ring_new(CRYPTO_RING_SCRATCH, crypto_random_system());
        s->cipher = crypto_cipher_new(s->ring, "scratch", crypto_random_system());
    }
    uint8_t *block = tc_buf_extend(out, CRYPTO_STAMP_BYTES + plain.len);
    const struct crypto_unit unit = {
        .position = position, .input = plain, .output = block + CRYPTO_STAMP_BYTES};
    (void)crypto_cipher_begin(s->cipher);
    crypto_cipher_encrypt(s->cipher, &unit, block);
}

bool crypto_scratch_decrypt(const struct crypto_scratch *s, uint64_t position, uint8_t *block,
                            size_t len, struct tc_slice *ret_plain) {
    if (s->cipher == NULL || len < CRYPTO_STAMP_BYTES)
        return false;
    uint8_t *data = block + CRYPTO_STAMP_BYTES;
    const struct crypto_unit unit = {
        .position = position, .input = tc_slice(data, len - CRYPTO_STAMP_BYTES), .output = data};
    *ret_plain = unit.input;
    return crypto_cipher_decrypt(s->cipher, &unit, block) == TC_OK;
}
