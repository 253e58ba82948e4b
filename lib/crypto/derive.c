#include "crypto/derive.h"

#include "base/assert.h"
#include "crypto/crypto_private.h"

#include <openssl/sha.h>

struct crypto_ring *crypto_ring_derive(struct tc_slice secret) {
    struct crypto_key key;
    const uint8_t *digest = SHA256(secret.data, secret.len, key.bytes);
    TC_ASSERT(digest != NULL);
    struct crypto_ring *ring = crypto__ring_of(&key);
    crypto_wipe(&key, sizeof key);
    return ring;
}
