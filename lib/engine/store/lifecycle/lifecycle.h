/* Creates, starts, recovers and deletes replicas. */
#ifndef TC_ENGINE_STORE_LIFECYCLE_LIFECYCLE_H
#define TC_ENGINE_STORE_LIFECYCLE_LIFECYCLE_H

#include "engine/store/store_private.h"

/* Open every replica that a descriptor names, in ascending group_id; forget log records of others.
 *   Errors   TC_EIO, TC_ECORRUPT (a descriptor is damaged), with a line in diag */
TC_MUST_USE tc_err store__replica_recover_all(struct store *s, struct tc_buf *diag);
/* A child of a split or merge, without a B-tree yet (REPLICA_BUILDING). Durable when TC_OK;
 * consumes desc. may_begin: this process proposed the entry and has not used the child's first
 * ballot. Errors   TC_EFULL, TC_EIO */
TC_MUST_USE tc_err store__replica_make_child(struct store *s,
                                             Tercet__Pb__CreateReplicaRequest *desc_take,
                                             bool may_begin, struct replica **ret_replica);
struct replica *store__replica_new(struct store *s, Tercet__Pb__CreateReplicaRequest *desc_take);
/* Enter it into the store's tables. */
void store__replica_insert(struct store *s, struct replica *r);
/* Free a replica's memory and close its files. */
void store__replica_free(struct replica *r);
/* Paxos over what log and tree hold; the log part of recovery. */
TC_MUST_USE tc_err store__replica_start(struct replica *r, struct btree_stamp stamp);

/* A packed Partition, as another node has applied it. */
void store__orphan_lookup_done(struct replica *r, struct tc_slice partition);
/* Delete the replica if nobody needs it any more: r may be gone afterwards. A removed replica hears
 * so. One that hears no leader for long asks the nodes of the directory: who removed it may be gone
 * by now, and a learner is forgotten once a leader says that its log does not name it. */
void store__orphan_sweep(struct replica *r, uint64_t now_ns);

#endif
