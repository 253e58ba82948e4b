/* A hash of everything that the control plane's planner reads about this node's replicas. The
 * planner polls every few seconds, and a node with thousands of idle replicas can then respond
 * with just "unchanged". */
#ifndef TC_ENGINE_STORE_REPORT_DIGEST_H
#define TC_ENGINE_STORE_REPORT_DIGEST_H

#include "engine/store/store_private.h"

/* Return the digest, which is never 0. It covers the store's UUID and boot number. For each
 * replica, it covers the epoch, role, leader, state, membership change and unreachable time (in
 * whole seconds), as of the replica's last tick. The digest leaves out values that grow
 * constantly, such as indexes and sizes. The call takes O(active replicas) time. */
uint64_t store__digest(struct store *s);
/* Recompute the replica's contribution to the digest, and its census state. */
void store__digest_note(struct replica *r, uint64_t now_ns);
/* Remove the contribution of a replica that is being freed. */
void store__digest_drop(struct replica *r);

#endif
