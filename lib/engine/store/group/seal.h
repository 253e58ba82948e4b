/* Queries about a group whose log was sealed by a SPLIT, SEAL or MERGE entry. reshape/split.h
 * applies those entries and describes them. */
#ifndef TC_ENGINE_STORE_GROUP_SEAL_H
#define TC_ENGINE_STORE_GROUP_SEAL_H

#include "engine/store/store_private.h"

/* What a replica knows of the entry that sealed it, from the moment it began to apply it. */
struct store_seal {
    enum paxos_entry_type type; /* SPLIT, SEAL, MERGE */
    struct paxos_mark at;
    uint64_t hlc_ns;         /* SPLIT and MERGE: the entry's hybrid time */
    uint64_t group_ids[2];   /* SPLIT: left, right; SEAL and MERGE: the merged group, 0 */
    struct tc_buf key;       /* SPLIT: the first of the right child */
    uint64_t right_group_id; /* MERGE */
    uint64_t right_index;
    uint64_t right_chain;
    bool done;
    uint64_t done_ns;
    uint64_t retry_ns; /* a build that failed is tried again then */
};

/* The entry that seals this replica's log, applied or not; 0: none. */
uint16_t store__seal_type(const struct replica *r);
/* It is applied: the checkpoint stays where it is. */
bool store__seal_done(const struct replica *r);
/* Members must not change: the log is sealed, or it is a child in which requests may be repeated
 * whose ids stand in a parent's log alone, which a newcomer would not have, or whose log the
 * archive has not begun. */
bool store__seal_keeps_members(const struct replica *r);
/*   Errors   TC_EMOVED  the children serve
 *            TC_EBUSY   sealed, and what follows is not known here */
TC_MUST_USE tc_err store__seal_admit(const struct replica *r);
/* Who is to be named in a refusal: of a sealed group the child that holds key (before: what stands
 * right before key, empty: the end); NULL when that is not here. r may be NULL. */
struct replica *store__seal_target(struct replica *r, struct tc_slice key, bool before);
/* The other half of the group that this one is a half of, while the parent is here; NULL: none.
 * Both are told to memds at once: a map with one half would have a hole where the other half is. */
struct replica *store__split_sibling(const struct replica *r);

#endif
