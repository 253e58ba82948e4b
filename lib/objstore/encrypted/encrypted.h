/* An object store that encrypts the objects of another one
 * (docs/internals/formats/archive-encryption.md).
 *
 * The archive decides, not the configuration: objects are encrypted if the archive has a key ring.
 * Every program therefore opens the archive through this wrapper, even without a root key. The
 * contract of objstore.h holds, with these additions:
 *
 *   - Every call except list and sync can fail with TC_EKEY: the ring cannot be unwrapped, or an
 *     intact object cannot be decrypted. That is neither damage nor absence.
 *   - An archive that is completely encrypted rejects plain objects: with TC_EKEY if they have the
 *     header of an archive format, and otherwise with TC_ECORRUPT.
 *   - Listings report the stored sizes. head and get_range refer to the plain bytes, and read the
 *     entire object to authenticate them.
 *
 * Threads: the stores of a process share one objstore_keys, which is thread-safe. It calls the key
 * service only when the archive has a version of the ring that the process has not unwrapped yet.
 */
#ifndef TC_OBJSTORE_ENCRYPTED_H
#define TC_OBJSTORE_ENCRYPTED_H

#include "crypto/root.h"
#include "objstore/objstore.h"

enum {
    /* A writer relies on its knowledge of the ring, or of its absence, for this long. */
    OBJSTORE_KEYS_LEASE_MS = 1000,
    /* A reader that has a ring can wait longer, because a newer key in an object alerts it. */
    OBJSTORE_KEYS_READ_GRACE_MS = 30000,
};

struct objstore_keys;

/* Create a process's copy of one archive's keys. Nothing is read yet. The arguments must outlive
 * it, and `root` may be NULL. */
struct objstore_keys *objstore_keys_new(const struct crypto_root *root,
                                        struct crypto_random *random, struct tc_clock *clock);
/* Call this after freeing the stores. NULL is a no-op. */
void objstore_keys_free(struct objstore_keys *keys);
/* Return false, and append the reason, if the archive's newest ring was unusable when it was last
 * read. Does not block. */
bool objstore_keys_usable(struct objstore_keys *keys, struct tc_buf *ret_why);
/* Return true if a ring has been read, which shows that the archive is encrypted. */
bool objstore_keys_has_ring(struct objstore_keys *keys);
/* Return true if the archive lacked that ring when it was last read. */
bool objstore_keys_needs_repair(struct objstore_keys *keys);
/* Return true if the ring, when it was last read, showed that plain objects may be left. */
bool objstore_keys_is_migrating(struct objstore_keys *keys);

/* Wrap a store. The result owns `inner`. */
struct objstore *objstore_encrypted_new(struct objstore *inner, struct objstore_keys *keys);

/* What a put does if the archive has no ring, from the weakest to the strictest. */
enum objstore_encryption {
    OBJSTORE_ENCRYPTION_OPTIONAL,    /* store a plain object; the default */
    OBJSTORE_ENCRYPTION_DEVELOPMENT, /* create the ring, if need be under the development key */
    OBJSTORE_ENCRYPTION_REQUIRED,    /* create the ring, or fail with TC_EKEY without a root key */
};

/* Apply to later puts. Errors: TC_EKEY if encryption is needed and `o` is not such a wrapper. */
TC_MUST_USE tc_err objstore_require_encryption(struct objstore *o, enum objstore_encryption need);

/* Describe the latest failure on the wrapper `o` that left open whether an object is intact: a
 * TC_EKEY, or a read or listing that the store did not serve. Return NULL if there was none. */
const char *objstore_access_failure(struct objstore *o);

/* Convert bytes to the form in which the wrapper `o` would store them under `name`, and back. This
 * protects archived data that is kept in a local file. Both functions append to `out`.
 *   Errors   those of objstore_put and objstore_get */
TC_MUST_USE tc_err objstore_encrypt_bytes(struct objstore *o, const char *name,
                                          struct tc_slice plain, struct tc_buf *out);
TC_MUST_USE tc_err objstore_decrypt_bytes(struct objstore *o, const char *name,
                                          struct tc_slice stored, struct tc_buf *out);

#endif
