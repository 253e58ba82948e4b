/* Applies committed log entries to the B-tree. */
#ifndef TC_ENGINE_STORE_GROUP_APPLY_H
#define TC_ENGINE_STORE_GROUP_APPLY_H

#include "engine/store/store_private.h"

enum {
    STORE_APPLY_COUNT_MAX = 1024,
};

/* Apply the entries that are committed and locally durable. One call applies at most
 * STORE_APPLY_COUNT_MAX, so that the store stays responsive after a restart; the next tick
 * continues. Stops early if a checkpoint must be written first (r->data.stalled) or the B-tree
 * is damaged. */
void store__apply(struct replica *r);
/* Add the keys of a WRITE entry that the leader has just proposed at `index` to the overlay. */
void store__apply_add_pending(struct replica *r, uint64_t index, struct tc_blob *body);
/* Load the request ids and hybrid times of committed entries that came in a snapshot, by reading
 * them from the log. The replica never applied those entries, but must know both before it
 * leads. */
void store__apply_load_request_ids(struct replica *r);
/* Advance a replica that has no B-tree over its committed entries. Does nothing for other
 * replicas. */
void store__learner_follow(struct replica *r);

#endif
