/* Internals of the encrypting object store. */
#ifndef TC_OBJSTORE_ENCRYPTED_PRIVATE_H
#define TC_OBJSTORE_ENCRYPTED_PRIVATE_H

#include "objstore/encrypted/format.h"
#include "objstore/encrypted/manage.h"
#include "objstore/walk.h"

#include <pthread.h>

enum {
    ENCRYPTED_WHY_BYTES = 768,
    RING_COPIES = 2,
};

/* A version of the ring that this process has unwrapped. It is immutable and lives as long as the
 * objstore_keys, so threads use it without a lock. */
struct held_ring {
    struct tc_buf stored;
    struct ring_record record; /* points into `stored` */
    struct crypto_ring *ring;
    struct held_ring *previous;
};

struct objstore_keys {
    const struct crypto_root *root;
    struct crypto_random *random;
    struct tc_clock *clock;

    pthread_mutex_t unwrapping; /* held while the key service is called; taken before `lock` */
    struct {
        struct tc_buf stored; /* the last version that could not be unwrapped */
        uint64_t retry_ns;
        char why[ENCRYPTED_WHY_BYTES];
    } failed;

    pthread_mutex_t lock;   /* guards the rest, and is never held during a request */
    struct held_ring *held; /* NULL: none yet */
    uint64_t lease_ns;      /* `held` may be used without a check until then; 0: not confirmed */
    char problem[ENCRYPTED_WHY_BYTES];
};

struct encrypted_store {
    struct objstore store;
    struct objstore *inner;
    struct objstore_keys *keys;
    enum objstore_encryption need;
    bool has_seen_plain;           /* the archive is not new, whatever a listing says */
    bool met_foreign_key;          /* in the last call */
    char why[ENCRYPTED_WHY_BYTES]; /* empty: the inner store explains the last failure */
    char access_failure[ENCRYPTED_WHY_BYTES];
};

/* ---- encrypted.c */

/* Begin a public call, and forget the previous call's failure. */
struct encrypted_store *encrypted__begin(struct objstore *o);
/* Set e->why and return err. */
tc_err encrypted__fail(struct encrypted_store *e, tc_err err, const char *format, ...)
    __attribute__((format(printf, 3, 4)));

/* ---- versions.c: the ring's objects. These functions take the inner store, and need no key. */

struct stored_ring {
    uint64_t version;     /* the newest; 0: the archive has no ring */
    struct tc_buf stored; /* an intact copy; empty if there is none */
    struct ring_record record;
    uint32_t lost_copies;
};

/* *ret must be zeroed, and the caller frees ret->stored even after an error.
 *   Errors   TC_EUNSUPPORTED  a later release wrote the ring */
TC_MUST_USE tc_err versions__find_newest(struct objstore *o, struct stored_ring *ret);
/* Check without a listing that `held`, which may be NULL, is still what the archive has.
 *   Errors   TC_ESTALE  it may not be */
TC_MUST_USE tc_err versions__confirm(struct objstore *o, const struct held_ring *held);
/* Like versions__confirm, but with one request, which does not look for a later version. */
TC_MUST_USE tc_err versions__confirm_stored(struct objstore *o, const struct held_ring *held);
/* Store the copies of a version that are missing or damaged, and add them to *ret_written.
 *   Errors   TC_EEXISTS  another writer has stored or superseded this version, or another ring */
TC_MUST_USE tc_err versions__store(struct objstore *o, uint64_t version, struct tc_slice stored,
                                   uint32_t *ret_written);
/* Store version 1 of a new ring.
 *   Errors   TC_EEXISTS  another writer has stored a ring, or is about to */
TC_MUST_USE tc_err versions__store_first(struct objstore *o, struct tc_slice stored);
/* Count, or erase, the copies of the versions before first_kept. */
TC_MUST_USE tc_err versions__count_outdated(struct objstore *o, uint64_t first_kept,
                                            uint32_t *ret_count);
TC_MUST_USE tc_err versions__erase_outdated(struct objstore *o, uint64_t first_kept);

/* ---- walk.c: listings of the inner store */

/* Visit the objects that hold the archive's data. */
TC_MUST_USE tc_err walk__data(struct objstore *o, objstore_walk_visit *visit, void *user);
/* Read an object's ring id, which is 0 if it is plain. Errors: TC_ENOTFOUND, TC_ECORRUPT. */
TC_MUST_USE tc_err walk__ring_id(struct objstore *o, const char *key, uint64_t *ret_ring_id);

struct data_sample {
    bool exists; /* false: the archive is empty */
    uint64_t ring_id;
};

/* Examine the first object of walk__data, which is also the first that a migration encrypts. */
TC_MUST_USE tc_err walk__sample(struct objstore *o, struct data_sample *ret_sample);

/* ---- keys.c */

enum keys_use {
    KEYS_READ,
    KEYS_WRITE,  /* the ring is stored again if the archive has lost it */
    KEYS_PUT,    /* like KEYS_WRITE, but such a loss is noticed even during the lease */
    KEYS_NEWEST, /* disregard the lease, and do not make do with an older version */
};

/* Get the ring to use now. *ret_held is NULL if the archive is plain. */
TC_MUST_USE tc_err keys__get(struct encrypted_store *e, enum keys_use use,
                             const struct held_ring **ret_held);
/* Like versions__find_newest, but fail with TC_EKEY if the archive has lost its ring and `held`,
 * which may be NULL, cannot replace it. */
TC_MUST_USE tc_err keys__find_stored(struct encrypted_store *e, const struct held_ring *held,
                                     struct stored_ring *ret);

/* ---- manage.c */

/* Create the first version, or accept that of a process that was faster. */
TC_MUST_USE tc_err manage__create_ring(struct encrypted_store *e, const struct crypto_root *root,
                                       bool is_complete);
/* Get the newest version. Errors: TC_ENOTFOUND if the archive is plain. */
TC_MUST_USE tc_err manage__require_ring(struct encrypted_store *e,
                                        const struct held_ring **ret_held);
TC_MUST_USE tc_err manage__mark_complete(struct encrypted_store *e);

/* ---- migrate.c */

/* Encrypt an object in place if it exists and is plain, and count it in *m. */
TC_MUST_USE tc_err migrate__object(struct encrypted_store *e, const char *key,
                                   struct objstore_migration *m);

#endif
