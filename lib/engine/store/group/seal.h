/* Queries about a group whose log was sealed by a SPLIT, SEAL or MERGE entry. reshape/split.h
 * applies those entries and describes them. */
#ifndef TC_ENGINE_STORE_GROUP_SEAL_H
#define TC_ENGINE_STORE_GROUP_SEAL_H

#include "engine/store/store_private.h"

/* The entry that sealed a replica's log. Allocated when the replica starts to apply it. */
struct store_seal {
    enum paxos_entry_type type; /* SPLIT, SEAL, MERGE */
    struct paxos_mark at;
    uint64_t hlc_ns;         /* SPLIT and MERGE: the entry's hybrid time */
    uint64_t group_ids[2];   /* SPLIT: left and right child; SEAL, MERGE: the merged group and 0 */
    struct tc_buf key;       /* SPLIT: first key of the right child */
    uint64_t left_group_id;  /* SEAL */
    uint64_t right_group_id; /* MERGE */
    uint64_t right_index;
    uint64_t right_chain;
    bool done;
    uint64_t done_ns;
    uint64_t retry_ns;   /* when a failed build is retried */
    uint64_t give_up_ns; /* MERGE: when to stop waiting for the right replica; 0: not set */
    /* A snapshot has set the replica back, so it applies the entries before `at` again. It serves
     * nothing meanwhile, and children are built only from a checkpoint right before `at`. */
    bool replays;
};

/* Return the type of the entry that seals the log, even if that entry is not applied yet. Returns 0
 * if there is no such entry. */
uint16_t store__seal_type(const struct replica *r);
/* Return true if the sealing entry is fully applied. The replica then writes no more
 * checkpoints. */
bool store__seal_done(const struct replica *r);
/* Return true if the group's members must not change. That holds for a sealed group. It also
 * holds for a child group in two cases: until the child's log has reached the archive, and while
 * a retry may still need request ids from the parent's log. A new member would not have those
 * ids. */
bool store__seal_keeps_members(const struct replica *r);
/* Return true if the logs of the group's ancestors are archived. A store keeps a sealed replica
 * until then, and a global table's group moves to other stores earlier only to replace a member. */
bool store__seal_check_ancestors(struct replica *r);
/* Return true if a replacement must still remain a log replica. As leader, it would find no
 * ancestors on its store and report them as archived. */
bool store__seal_delays_snapshots(const struct replica *r);
/* Check that the group is not sealed.
 *   Errors   TC_EMOVED  its children serve the requests
 *            TC_EBUSY   it is being sealed, and its successor is not known here yet */
TC_MUST_USE tc_err store__seal_admit(const struct replica *r);
/* Return the replica that a request should be redirected to. If the group is not sealed, the
 * result is `r`, which may be NULL. If the group is sealed, the result is the child that holds
 * `key`, or NULL if that child is not on this store. If `before` is set, the result is instead the
 * child that holds the keys immediately below `key`, or the last child if `key` is empty. */
struct replica *store__seal_target(struct replica *r, struct tc_slice key, bool before);
/* Return the other child of the split that created `r`, or NULL if that child or the parent is
 * not on this store. Both children are pushed to memds together, so that the partition map has
 * no hole. */
struct replica *store__split_sibling(const struct replica *r);

#endif
