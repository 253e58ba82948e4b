/* Authenticated encryption with AES-256-GCM (docs/internals/formats/encryption.md).
 *
 * A "write" is a set of "units" that are encrypted together, such as the records of a log batch.
 * Each write draws a random salt and derives its own key from the salt, the ring's newest key and a
 * label. Nonces therefore stay unique even if a disk is copied or rolled back. A unit's nonce is
 * its position: any number that the reader also knows, such as an lsn or a page number.
 *
 * Encryption preserves a unit's length and produces a stamp, which the caller stores with it:
 *
 *   offset  size
 *        0     4  generation, little-endian; never 0
 *        4    16  salt
 *       20    16  GCM tag
 *
 * Keep a checksum over the encrypted bytes and the stamp, and verify it first. TC_EKEY then means a
 * wrong key or tampering, and never a damaged disk.
 *
 * Threads: a cipher is used by one thread at a time. Many ciphers can share a ring.
 */
#ifndef TC_CRYPTO_CIPHER_H
#define TC_CRYPTO_CIPHER_H

#include "base/buf.h"
#include "crypto/ring.h"

enum {
    CRYPTO_STAMP_BYTES = 36,
};

struct crypto_unit {
    uint64_t position;
    struct tc_slice context; /* authenticated, but neither encrypted nor stored; may be empty */
    struct tc_slice input;   /* less than 2 GiB */
    uint8_t *output;         /* input.len bytes; equal to input.data, or not overlapping it */
};

struct crypto_cipher;

/* Create a cipher, which takes a few microseconds. All arguments must outlive it.
 *   label    the kind of data, such as "log"; units decrypt only under the same label
 *   random   may be NULL if the cipher only decrypts */
struct crypto_cipher *crypto_cipher_new(const struct crypto_ring *ring, const char *label,
                                        struct crypto_random *random);
/* NULL is a no-op. */
void crypto_cipher_free(struct crypto_cipher *c);

/* Begin a write, once its content is fixed. Returns the generation that all its units use. */
uint32_t crypto_cipher_begin(struct crypto_cipher *c);
/* Encrypt a unit of the current write. A position that does not exceed the previous one gets a new
 * salt, so no order of calls can repeat a nonce, but ascending positions are the fastest. */
void crypto_cipher_encrypt(struct crypto_cipher *c, const struct crypto_unit *unit,
                           uint8_t ret_stamp[CRYPTO_STAMP_BYTES]);
/* Decrypt a unit. This does not disturb a write in progress. Consecutive units of one write share
 * a key derivation.
 *   Errors   TC_EKEY  the ring lacks the generation, or the tag is wrong; the output is zeroed */
TC_MUST_USE tc_err crypto_cipher_decrypt(struct crypto_cipher *c, const struct crypto_unit *unit,
                                         const uint8_t stamp[CRYPTO_STAMP_BYTES]);

uint32_t crypto_stamp_generation(const uint8_t stamp[CRYPTO_STAMP_BYTES]);

/* A blob is a write of one unit at position 0, stored as its stamp and then its encrypted bytes.
 * These two functions append to their output, and any thread may call them. */
void crypto_blob_encrypt(const struct crypto_ring *ring, const char *label,
                         struct crypto_random *random, struct tc_slice context,
                         struct tc_slice plain, struct tc_buf *ret_blob);
/* Errors: TC_ECORRUPT if the blob has an impossible length; TC_EKEY. Nothing is appended then. */
TC_MUST_USE tc_err crypto_blob_decrypt(const struct crypto_ring *ring, const char *label,
                                       struct tc_slice context, struct tc_slice blob,
                                       struct tc_buf *ret_plain);

#endif
