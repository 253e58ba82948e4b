/* Creates, starts, recovers and deletes replicas. */
#ifndef TC_ENGINE_STORE_LIFECYCLE_LIFECYCLE_H
#define TC_ENGINE_STORE_LIFECYCLE_LIFECYCLE_H

#include "engine/store/store_private.h"

/* Open every replica that has a descriptor, and drop the log records of all other groups.
 *   Errors   TC_EIO, TC_ECORRUPT (a damaged descriptor); `diag` gets a description */
TC_MUST_USE tc_err store__replica_recover_all(struct store *s, struct tc_buf *diag);
/* These three implement store_create_replica, store_delete_request and store_delete_replica. After
 * TC_EPENDING, the hook `file_saved` is called for the group. A deletion that returns TC_OK has
 * freed the replica. */
TC_MUST_USE tc_err store__replica_create(struct store *s,
                                         const Tercet__Pb__CreateReplicaRequest *req);
TC_MUST_USE tc_err store__replica_delete_request(struct store *s,
                                                 const Tercet__Pb__DeleteReplicaRequest *req);
TC_MUST_USE tc_err store__replica_delete(struct replica *r);
/* Start creating the child of a split or merge, in state REPLICA_BUILDING. The parent continues to
 * apply its log once the child is durable. Set `may_begin` if this replica may become the child's
 * first leader: this process proposed the SPLIT or MERGE entry and has not used the child's first
 * ballot yet.
 *   Errors   always TC_EPENDING or TC_EFULL (replica/descriptor.h) */
TC_MUST_USE tc_err store__replica_make_child(struct replica *parent,
                                             Tercet__Pb__CreateReplicaRequest *desc_take,
                                             bool may_begin);
struct replica *store__replica_new(struct store *s, Tercet__Pb__CreateReplicaRequest *desc_take);
/* Add the replica to the store's array and map. */
void store__replica_insert(struct store *s, struct replica *r);
/* Free a replica's memory and close its files. */
void store__replica_free(struct replica *r);
/* Start Paxos from the replica's log and from the stamp of its B-tree. */
TC_MUST_USE tc_err store__replica_start(struct replica *r, struct btree_stamp stamp);

/* Process another node's response (a packed Partition) to a lookup of the group's members. */
void store__orphan_lookup_done(struct replica *r, struct tc_slice partition);
/* Delete the replica if it has been removed from its group; `r` may be freed on return. Normally
 * the leader notifies a removed replica, but that leader may be gone. A replica that has not heard
 * from a leader for a long time therefore queries the nodes in the directory. A learner is deleted
 * only after a leader has checked its own log and confirmed that the learner is not listed
 * there. */
void store__orphan_sweep(struct replica *r, uint64_t now_ns);

#endif
