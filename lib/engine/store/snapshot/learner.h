/* Replicas that hold a log but no B-tree.
 *
 * The leader creates a learner with a given log base and replicates to it like any follower. A
 * learner does not vote. The learner becomes a log replica once a configuration lists it. A log
 * replica votes and tracks committed membership changes, but applies no items. Installing a
 * snapshot turns it into a storage replica in place. Until then its descriptor has learner = true,
 * and it may have no B-tree file.
 */
#ifndef TC_ENGINE_STORE_SNAPSHOT_LEARNER_H
#define TC_ENGINE_STORE_SNAPSHOT_LEARNER_H

#include "engine/store/store_private.h"

/* Validate a request to create a learner.
 *   Errors   TC_EINVAL */
TC_MUST_USE tc_err store__learner_check(const struct store *s,
                                        const Tercet__Pb__CreateReplicaRequest *req);
/* Send a new log base to a log replica or learner whose log ends before the start of the local
 * log. */
void store__learner_send_base(struct replica *r, uint32_t to);
/* Process a message from store__learner_send_base. */
void store__learner_receive_base(struct replica *r, const Tercet__Pb__SnapshotChunk *c);
/* Once the replica has a B-tree, record that in its descriptor. Nothing waits for this, because
 * recovery also opens the B-tree of a learner. */
void store__learner_tick(struct replica *r);

#endif
