/* crypto_random: the source of keys and salts. It is passed in so that simulations are
 * deterministic. */
#ifndef TC_CRYPTO_RANDOM_H
#define TC_CRYPTO_RANDOM_H

#include "base/prng.h"

#include <stddef.h>

struct crypto_random {
    void (*fill)(struct crypto_random *r, void *ret_bytes, size_t len); /* never fails */
};

static inline void crypto_random_fill(struct crypto_random *r, void *ret_bytes, size_t len) {
    r->fill(r, ret_bytes, len);
}

/* Return the kernel's generator. It is thread-safe and is never freed. */
struct crypto_random *crypto_random_system(void);

/* A predictable source for simulators and tests. It is not thread-safe. */
struct crypto_random_seeded {
    struct crypto_random random;
    struct tc_prng prng;
};

/* Initialize *s and return its interface. */
struct crypto_random *crypto_random_seeded(struct crypto_random_seeded *s, uint64_t seed);

#endif
