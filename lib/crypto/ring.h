/* A key ring: the data keys of one store, of the archive, or of the identities.
 *
 * Keys are numbered by consecutive generations from 1, so 0 can stand for "not encrypted". The
 * newest generation encrypts, and all of them decrypt. crypto/wrap.h has the stored form.
 *
 * A generation must be durable before anything is encrypted with it, so rotate a copy:
 *
 *   struct crypto_ring *next = crypto_ring_copy(live);
 *   crypto_ring_rotate(next, random);
 *   crypto_ring_wrap(next, ...), and store the result;
 *   crypto_ring_update(live, next);
 *   crypto_ring_free(next);
 *
 * Threads: every function except crypto_ring_free is safe while other threads use the ring.
 */
#ifndef TC_CRYPTO_RING_H
#define TC_CRYPTO_RING_H

#include "base/err.h"
#include "crypto/random.h"

enum {
    CRYPTO_RING_KEYS_MAX = 16384, /* a rotation every day for 44 years */
};

/* The numbers are stored. */
enum crypto_ring_purpose {
    CRYPTO_RING_STORE = 1,
    CRYPTO_RING_ARCHIVE = 2,
    CRYPTO_RING_IDENTITY = 3,
    CRYPTO_RING_SCRATCH = 4, /* exists only in memory */
};

struct crypto_ring;

/* Create a ring with a random key as generation 1. */
struct crypto_ring *crypto_ring_new(enum crypto_ring_purpose purpose, struct crypto_random *random);
struct crypto_ring *crypto_ring_copy(const struct crypto_ring *ring);
/* Wipe and free the ring. NULL is a no-op. */
void crypto_ring_free(struct crypto_ring *ring);

uint32_t crypto_ring_newest(const struct crypto_ring *ring);
uint32_t crypto_ring_oldest(const struct crypto_ring *ring);

/* Add a generation. Errors: TC_ELIMIT if the ring has CRYPTO_RING_KEYS_MAX keys. */
TC_MUST_USE tc_err crypto_ring_rotate(struct crypto_ring *ring, struct crypto_random *random);
/* Wipe the keys before `generation`, which must not exceed the newest generation. */
void crypto_ring_drop_before(struct crypto_ring *ring, uint32_t generation);
/* Add the generations of `from` that are newer than the ring's. Nothing is dropped.
 *   Errors   TC_EKEY    the rings share no generation or differ in one; nothing has changed
 *            TC_ELIMIT  the ring would exceed CRYPTO_RING_KEYS_MAX */
TC_MUST_USE tc_err crypto_ring_update(struct crypto_ring *ring, const struct crypto_ring *from);

#endif
