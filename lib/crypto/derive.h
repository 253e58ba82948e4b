/* A key ring that several processes derive from one shared secret. */
#ifndef TC_CRYPTO_DERIVE_H
#define TC_CRYPTO_DERIVE_H

#include "base/slice.h"
#include "crypto/ring.h"

/* Create a ring whose only key is the SHA-256 of `secret`, which must be random, not a password. */
struct crypto_ring *crypto_ring_derive(struct tc_slice secret);

#endif
