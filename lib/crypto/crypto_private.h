/* Private functions shared by the files of lib/crypto. */
#ifndef TC_CRYPTO_PRIVATE_H
#define TC_CRYPTO_PRIVATE_H

#include "crypto/ring.h"
#include "crypto/secret.h"

/* Create a ring from its concatenated keys, of which the first has generation `oldest`. */
struct crypto_ring *crypto__ring_import(enum crypto_ring_purpose purpose, uint32_t oldest,
                                        struct tc_slice keys);
/* Append the concatenated keys to an empty buffer, and return the generation of the first. */
uint32_t crypto__ring_export(const struct crypto_ring *ring, struct tc_buf *ret_keys);
/* Create a ring whose only key is `key`, in order to encrypt blobs with that key. */
struct crypto_ring *crypto__ring_of(const struct crypto_key *key);
enum crypto_ring_purpose crypto__ring_purpose(const struct crypto_ring *ring);
/* Copy a generation's key. Returns false if the ring lacks it. */
bool crypto__ring_key(const struct crypto_ring *ring, uint32_t generation,
                      struct crypto_key *ret_key);

#endif
