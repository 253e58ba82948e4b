/* The stored form of a key ring (docs/internals/formats/encryption.md).
 *
 * The ring's keys are encrypted under a random key, which each wrapping root key wraps in turn. The
 * result has its own magic number, version and checksum, so it can be stored as it is.
 *
 * Wrapping and unwrapping may call a key service, so keep them off request and store threads. On
 * failure they append a one-line reason to ret_why, which names the keys involved.
 */
#ifndef TC_CRYPTO_WRAP_H
#define TC_CRYPTO_WRAP_H

#include "crypto/ring.h"
#include "crypto/root.h"

enum {
    CRYPTO_WRAPPED_RING_BYTES_MAX = 1 << 20, /* typically 200 bytes, plus 32 per generation */
};

/* What a wrapped ring reveals without a key. */
struct crypto_ring_info {
    enum crypto_ring_purpose purpose;
    uint32_t oldest;
    uint32_t newest;
    char wrapped_by[CRYPTO_ROOT_NAMES_BYTES]; /* names of root keys, separated by commas */
};

/* Append the wrapped ring, after checking that the root key can unwrap it again.
 *   Errors   TC_EKEY (also if `root` is NULL), TC_EUNAVAILABLE; nothing is appended */
TC_MUST_USE tc_err crypto_ring_wrap(const struct crypto_ring *ring, const struct crypto_root *root,
                                    struct crypto_random *random, struct tc_buf *ret_wrapped,
                                    struct tc_buf *ret_why);
/* Unwrap a ring. If `root` is NULL, only a ring under the development key can be unwrapped.
 *   Errors   TC_EKEY          no key of `root` fits, or the ring has another purpose
 *            TC_EUNAVAILABLE  a key that may fit is unreachable
 *            and those of crypto_ring_inspect */
TC_MUST_USE tc_err crypto_ring_unwrap(struct tc_slice wrapped, enum crypto_ring_purpose purpose,
                                      const struct crypto_root *root, struct crypto_ring **ret_ring,
                                      struct tc_buf *ret_why);
/* Errors: TC_ECORRUPT (bad checksum or structure), TC_EUNSUPPORTED (from a later release). */
TC_MUST_USE tc_err crypto_ring_inspect(struct tc_slice wrapped, struct crypto_ring_info *ret_info);

/* Return the root with which to wrap a successor of `wrapped`. That is `root`, except that a
 * program without a root key continues with the development key if `wrapped` uses it. */
const struct crypto_root *crypto_root_for(const struct crypto_root *root, struct tc_slice wrapped);

#endif
