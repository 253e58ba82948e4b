/* Recreates a lost group from archived data, in a store that is not serving
 * (docs/internals/protocols/recover.md).
 *
 * The group starts where the archive ends, in a new generation, with this store as its only
 * member. The caller then closes the store. The next storage node to open the store leads the
 * group and heals it. Call from the owner thread only.
 */
#ifndef TC_ENGINE_STORE_IMPORT_H
#define TC_ENGINE_STORE_IMPORT_H

#include "core/paxos/paxos.h"
#include "engine/store/store.h"

/* A subdirectory that exists while a restore is incomplete. No storage node may open the store
 * then. */
#define STORE_IMPORT_DIRECTORY "restoring"

struct store_import {
    const Tercet__Pb__Partition *partition; /* the lost group's last partition record */
    const char *table;
    struct paxos_mark at; /* the log position that the rows correspond to */
    uint64_t hlc_ns;      /* new entries get a later hybrid time */
    uint64_t applied_ns;  /* time of the last entry up to `at`, at most hlc_ns; 0: unknown */
    /* Returns the next row in key order, valid until the next call, or TC_EEND after the last
     * row. */
    tc_err (*next)(void *user, struct tc_slice *ret_key, struct tc_slice *ret_value);
    void *user;
};

/* Give the store a key ring unless it has one, so that later imports are encrypted. Without a root
 * key, the development key wraps the ring. This blocks, and appends any problem to `diag`.
 *   Errors   TC_EKEY, TC_EUNAVAILABLE (the key service), TC_EFULL, TC_EIO */
TC_MUST_USE tc_err store_encrypt(struct store *s, struct tc_buf *diag);

/* Durably import the group. After a failure, a retry overwrites the partial result.
 *   Errors   TC_EEXISTS  the group is or was on this store
 *            TC_EINVAL   the partition is invalid
 *            TC_ELIMIT   the group's replica ids or generations are exhausted
 *            TC_EFULL, TC_EIO, and the errors of `next` */
TC_MUST_USE tc_err store_import(struct store *s, const struct store_import *in);

#endif
