/* Operations on an archive's key ring, and the encryption of existing objects.
 *
 * `o` must come from objstore_encrypted_new. All calls block, are safe while daemons use the
 * archive, and can be repeated after a failure or a crash. They fail with TC_EKEY or with the
 * errors of objstore.h, and objstore_error_text then describes the failure.
 */
#ifndef TC_OBJSTORE_ENCRYPTED_MANAGE_H
#define TC_OBJSTORE_ENCRYPTED_MANAGE_H

#include "crypto/wrap.h"
#include "objstore/encrypted/encrypted.h"

struct objstore_encryption_status {
    bool is_enabled;              /* new objects are encrypted; if not, the rest is zero */
    bool is_complete;             /* no plain object remains, and none is accepted */
    struct crypto_ring_info ring; /* of the newest version */
    uint32_t lost_copies;         /* missing or damaged copies of the newest version */
    uint32_t outdated_copies;     /* copies of older versions that a rewrap has yet to erase */
};

/* Needs no root key, and changes nothing. */
TC_MUST_USE tc_err objstore_encryption_status(struct objstore *o,
                                              struct objstore_encryption_status *ret_status);

/* Check that this process can use the archive's newest ring, or that there is none. */
TC_MUST_USE tc_err objstore_encryption_check(struct objstore *o);
/* Check, rewrite lost copies of the ring, and erase outdated ones. */
TC_MUST_USE tc_err objstore_encryption_repair(struct objstore *o, uint32_t *ret_rewritten);

/* Create the ring unless it exists. The cluster must be at format level 3. */
TC_MUST_USE tc_err objstore_encryption_enable(struct objstore *o);
/* Add a generation. Errors: TC_ENOTFOUND if the archive is not encrypted. */
TC_MUST_USE tc_err objstore_encryption_rotate(struct objstore *o);
/* Wrap the ring with the first root key, and erase all earlier versions. Errors: as above. */
TC_MUST_USE tc_err objstore_encryption_rewrap(struct objstore *o);

/* Store the newest ring of the encrypted archive `o` in `copy`, and erase the outdated ones there.
 * The same root keys then open both. objstore_error_text describes a failure for `copy`.
 *   Errors   TC_EEXISTS  `copy` has plain objects, or another ring */
TC_MUST_USE tc_err objstore_encryption_share(struct objstore *o, struct objstore *copy);

/* The caller zeroes the struct and sets the fields up to `user`. */
struct objstore_migration {
    /* No daemon is using the archive. Needed only if an S3 server lacks conditional overwrites. */
    bool is_offline;
    void (*pause)(void *user, uint32_t ms);
    /* Called after each object; may be NULL. */
    void (*progress)(void *user, const struct objstore_migration *m);
    void *user;

    uint64_t examined;
    uint64_t encrypted;
    uint64_t encrypted_bytes;
    uint64_t damaged;
};

/* Encrypt every plain object in place, and then mark the archive as completely encrypted.
 *   Errors   TC_ENOTFOUND     the archive is not encrypted
 *            TC_ECORRUPT      all other objects are encrypted, but damaged ones remain plain
 *            TC_EUNSUPPORTED  the store needs `is_offline` */
TC_MUST_USE tc_err objstore_encryption_migrate(struct objstore *o, struct objstore_migration *m);

/* Return true if the last call on `o`, which may be any store, failed with TC_EKEY because the
 * object has the key of another archive. Waiting for a key service does not help then. */
bool objstore_met_foreign_key(struct objstore *o);

#endif
