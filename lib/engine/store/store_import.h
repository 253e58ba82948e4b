/* store_import: a group that no store has any more comes back from what the archive holds, into a
 * store that serves nobody yet (docs/internals/protocols/recover.md).
 *
 * It begins with one member, this store, in a new generation, where the archive ends: the store is
 * closed afterwards, and the storage node that opens it leads the group and heals it. Owner thread.
 */
#ifndef TC_ENGINE_STORE_IMPORT_H
#define TC_ENGINE_STORE_IMPORT_H

#include "core/paxos/paxos.h"
#include "engine/store/store.h"

/* A folder in the store's own, there while not all groups are back: no storage node may open it. */
#define STORE_IMPORT_FOLDER "restoring"

struct store_import {
    const Tercet__Pb__Partition *partition; /* of before: range, table, schema, members, epoch */
    const char *table;
    struct paxos_mark at; /* the state is that at this place of its log */
    uint64_t hlc_ns;      /* new entries get a later hybrid time */
    /* The next row in order of key, borrowed until the next call; TC_EEND: that was all. */
    tc_err (*next)(void *user, struct tc_slice *ret_key, struct tc_slice *ret_value);
    void *user;
};

/* Durable when TC_OK; otherwise what was written is replaced by another try.
 *   Errors   TC_EEXISTS  the group is, or was, on this store; TC_EINVAL  no such partition
 *            TC_ELIMIT   its numbers are used up
 *            those of next, TC_EFULL, TC_EIO */
TC_MUST_USE tc_err store_import(struct store *s, const struct store_import *in);

#endif
