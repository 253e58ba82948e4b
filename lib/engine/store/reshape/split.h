/* Splits one group into two, or merges two into one (docs/internals/protocols/split.md and
 * merge.md).
 *
 * A SPLIT, SEAL or MERGE entry seals a group's log: no further data follows it. SPLIT creates
 * two children. A merge takes two entries: a SEAL in the right-hand group, and then a MERGE in the
 * left-hand group, which creates the merged child.
 *
 * Each replica that applies a SPLIT or MERGE creates the children on its own store. The worker
 * thread builds their B-trees from the parents' last checkpoints. Until its B-tree is built, a
 * child votes like a log replica. A SPLIT or MERGE counts as applied once those B-trees are
 * durable. A SEAL counts as applied once the checkpoint just before the SEAL is durable. A sealed
 * replica writes no later checkpoint, so every restart applies the entry again and finishes any
 * work that a crash interrupted.
 */
#ifndef TC_ENGINE_STORE_RESHAPE_SPLIT_H
#define TC_ENGINE_STORE_RESHAPE_SPLIT_H

#include "engine/store/group/log.h"
#include "engine/store/store_private.h"

/* Return the length of the longest key at which the group can be split. */
size_t store__split_key_bytes_max(const struct replica *r);

#define STORE_BUILD_RETRY_NS 1000000000u /* delay before retrying a failed B-tree build */

/* ---- seal.c: shared by SPLIT, SEAL and MERGE */

struct store_seal *store__seal_new(enum paxos_entry_type type, const struct paxos_entry *e);
void store__seal_free(struct replica *r);
/* Return true if the replica must not be deleted yet, because children are still being built
 * from it or retries may need its log. */
bool store__seal_needed(const struct replica *r);
/* Return true if the log is not known to be archived up to the sealing entry. In the archive, the
 * children's timelines continue from that part of the log. */
bool store__seal_unarchived(const struct replica *r);
/* If the parent has stalled while applying its SPLIT or MERGE entry, resume it when it is time to
 * retry building the children's B-trees. */
void store__seal_tick(struct replica *r, uint64_t now_ns);
/* Resume a stalled parent because its children's B-trees, or the inputs for building them, are
 * ready. `r` may be NULL. */
void store__seal_wake(struct replica *r);
/* Start or continue applying the entry that seals the log.
 *   Errors   TC_EBUSY  waiting for a checkpoint, a B-tree or the other side of a merge; the
 *              caller stalls and retries
 *            TC_EPENDING, TC_EFULL  a child's descriptor is not saved yet
 *            TC_ECORRUPT */
TC_MUST_USE tc_err store__seal_apply(struct replica *r, const struct paxos_entry *e,
                                     struct tc_slice body);
/* Check that no group with this id is or was on this store.
 *   Errors   TC_EEXISTS */
TC_MUST_USE tc_err store__seal_group_id_free(struct store *s, uint64_t group_id);
/* Check that the replica leads and holds a lease.
 *   Errors   TC_ENOTLEADER; TC_EBUSY (it leads but has no lease yet) */
TC_MUST_USE tc_err store__seal_may_begin(struct replica *r);
/* Propose an entry that seals the log. The process that proposes the entry is entitled to be the
 * first leader of the children. If many pages are dirty, they are checkpointed first, so that
 * the group pauses only briefly.
 *   Errors   TC_EBUSY (that checkpoint or a membership change is in progress), those of Paxos */
TC_MUST_USE tc_err store__seal_propose(struct replica *r, enum paxos_entry_type type,
                                       struct tc_slice body);
/* Return true if this process proposed the entry. In that case the children's first ballot is known
 * to be unused. */
bool store__seal_is_live(const struct replica *r, const struct paxos_entry *e);

/* ---- split.c, merge.c: the entries */

TC_MUST_USE tc_err store__split_apply(struct replica *r, const struct paxos_entry *e,
                                      struct tc_slice body);
TC_MUST_USE tc_err store__merge_apply_seal(struct replica *r, const struct paxos_entry *e,
                                           struct tc_slice body);
TC_MUST_USE tc_err store__merge_apply(struct replica *r, const struct paxos_entry *e,
                                      struct tc_slice body);
/* Make the merged replica request a snapshot if it has waited too long for the right-hand group of
 * the merge. */
void store__merge_tick(struct replica *left, uint64_t now_ns);

/* ---- split_child.c: what a child inherits */

/* For a child, get the base of its log and its initial promise from the descriptor. For other
 * replicas, both are left unchanged.
 *   Errors   TC_ECORRUPT */
TC_MUST_USE tc_err store__split_child_base(struct replica *r, struct store_base *ret_base,
                                           uint64_t *ret_promised);
/* Create a child's descriptor from the sealing entry: the parent's range and members, with the
 * child's group id and the next epoch. The caller adjusts the remaining fields and owns the
 * result. */
Tercet__Pb__CreateReplicaRequest *store__split_child_desc(struct replica *parent,
                                                          const struct paxos_entry *e,
                                                          uint64_t group_id,
                                                          const struct paxos_mark *base);
/* Check whether the child was already created on this store, because it must never be created
 * twice. A descriptor for the child, live or deleted, proves that it was. *ret_child is NULL if
 * the child has been deleted since.
 *   Errors   TC_ENOTFOUND (never created), TC_EPENDING (it is being created) */
TC_MUST_USE tc_err store__split_child_known(struct store *s, uint64_t group_id,
                                            struct replica **ret_child);
/* Give a child the request ids of its parents; `right` is NULL for a split.
 * store__split_recovered does so for all children after a restart. */
void store__split_inherit(struct replica *child, const struct replica *left,
                          const struct replica *right);
void store__split_recovered(struct store *s);

/* ---- split_build.c: a child's B-tree */

/* Start building the child's B-tree unless a build is already in progress. Each parent's durable
 * checkpoint must be just before its sealing entry. `right` is NULL for a split. */
void store__split_build(struct replica *child, struct replica *left, struct replica *right);
/* Allow a child to lead and to serve requests, now that its B-tree is complete. */
void store__split_child_ready(struct replica *c);

/* ---- status for NodeInfo and control responses */

/* Fill in the state of the group's split, seal or merge. Returns false if there is none. The
 * partition records in the reply are borrowed from the replicas. */
bool store__split_fill(struct replica *r, Tercet__Pb__SplitReply *reply,
                       Tercet__Pb__Partition *children[2]);
bool store__merge_fill_seal(const struct replica *r, Tercet__Pb__SealReply *reply);
bool store__merge_fill(const struct replica *r, Tercet__Pb__MergeReply *reply);

#endif
