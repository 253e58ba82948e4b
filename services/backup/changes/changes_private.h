/* changes, private: what its files share. */
#ifndef TC_SERVICES_BACKUP_CHANGES_PRIVATE_H
#define TC_SERVICES_BACKUP_CHANGES_PRIVATE_H

#include "backup/changes/changes.h"
#include "engine/btree/btree.h"

/* Of an item that may have changed; its key stands in the scratch tree. */
struct changes_mark {
    uint64_t written_us; /* by the log: 0: not written */
    uint64_t hash;       /* of what was written then */
    uint64_t locked_us;  /* by a transaction that wrote it; 0: not locked in between */
};

struct changes {
    struct changes_config config;
    /* 'm' key: its changes_mark; 'o' key: the item as it was; 'a' key: as it may have been */
    struct btree *tree;
    struct tc_buf key;
    struct tc_buf *why;
};

/* The item may differ. Times and hash that are not 0 take the place of those before. */
TC_MUST_USE tc_err changes__mark(struct changes *c, struct tc_slice key,
                                 const struct changes_mark *mark);
uint64_t changes__hash(struct tc_slice key, struct tc_slice item);

/* changes_log.c: mark all that was written to the table, which had these groups, and to
 * what became of them.
 *   Errors   TC_ECORRUPT  the log has holes; TC_ELIMIT */
TC_MUST_USE tc_err changes__read_log(struct changes *c, const Tercet__Pb__TableDescriptor *d);

#endif
