/* Encryption of a scratch file, under a random key that exists only in memory.
 *
 * The file consists of blocks, each of which is a stamp followed by the encrypted bytes. The key
 * cannot be wrong, so the tag also serves as the block's checksum. No decision depends on the key,
 * which is why it comes from the kernel even in a simulation.
 *
 * A zeroed struct is ready for use by one thread at a time.
 */
#ifndef TC_CRYPTO_SCRATCH_H
#define TC_CRYPTO_SCRATCH_H

#include "crypto/cipher.h"

struct crypto_scratch {
    struct crypto_ring *ring; /* NULL until the first block is encrypted */
    struct crypto_cipher *cipher;
};

void crypto_scratch_deinit(struct crypto_scratch *s);
/* Append the block for `plain`, which must not point into `out`. `position` identifies its place.
 */
void crypto_scratch_encrypt(struct crypto_scratch *s, uint64_t position, struct tc_slice plain,
                            struct tc_buf *out);
/* Decrypt a block in place. Returns false if it is damaged or from another position. */
bool crypto_scratch_decrypt(const struct crypto_scratch *s, uint64_t position, uint8_t *block,
                            size_t len, struct tc_slice *ret_plain);

#endif
