/* Handling of keys in memory. */
#ifndef TC_CRYPTO_SECRET_H
#define TC_CRYPTO_SECRET_H

#include "base/buf.h"

enum {
    CRYPTO_KEY_BYTES = 32,
};

struct crypto_key {
    uint8_t bytes[CRYPTO_KEY_BYTES];
};

/* Overwrite memory with zeros, in a way that the compiler cannot remove. */
void crypto_wipe(void *bytes, size_t len);
/* Wipe the buffer's whole capacity and free it. A buffer that grows leaves copies behind, so
 * reserve its final size before appending a secret. */
void crypto_wipe_buf(struct tc_buf *b);

#endif
