/* The internal state and private functions of this module. */
#ifndef TC_JOBS_CHANGES_CHANGES_PRIVATE_H
#define TC_JOBS_CHANGES_CHANGES_PRIVATE_H

#include "engine/btree/btree.h"
#include "jobs/changes/changes.h"

/* Stored in the scratch tree for each item that may have changed. */
struct changes_mark {
    uint64_t written_us; /* time of the last write in the log; 0: not written */
    uint64_t hash;       /* hash of the item that was written then */
    uint64_t locked_us;  /* when a transaction locked it for writing; 0: not in the period */
};

struct changes {
    struct changes_config config;
    /* The key prefix selects the value: 'm' for the item's changes_mark, 'o' for the old item, and
     * 'a' for an alternative version of the old item. */
    struct crypto_ring *ring; /* encrypts the tree, and is never stored */
    struct btree *tree;
    struct tc_buf key;
    struct tc_buf *why;
};

/* Record that the item may have changed. Nonzero fields of `mark` replace the stored ones. */
TC_MUST_USE tc_err changes__mark(struct changes *c, struct tc_slice key,
                                 const struct changes_mark *mark);
uint64_t changes__hash(struct tc_slice key, struct tc_slice item);

/* Mark every item that was written in the period, in the groups of table `d` and in their
 * successors.
 *
 * Errors  TC_ECORRUPT  the log has a gap; TC_ELIMIT
 */
TC_MUST_USE tc_err changes__read_log(struct changes *c, const Tercet__Pb__TableDescriptor *d);

#endif
