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
 * is damaged. An entry that needs a read from the disk pauses this group until the read has ended,
 * and no part of it is applied before that. */
void store__apply(struct replica *r);
/* If applying has recently had to wait for a page, request the pages of the next entries, including
 * those that are not committed yet. */
void store__apply_prefetch(struct replica *r);
/* Record the keys of a WRITE entry as pending (replica/overlay.h). The leader has just proposed
 * that entry at `index`. */
void store__apply_add_pending(struct replica *r, uint64_t index, struct tc_blob *body);
/* Load request ids and hybrid times from the committed log entries whose changes arrived in a
 * snapshot. The replica never applied those entries itself, but it needs their ids and times before
 * it can lead. While they are being fetched from the disk, no later entry is applied. */
void store__apply_load_request_ids(struct replica *r);
/* On a replica that has no B-tree, advance the applied position past the committed entries. Does
 * nothing on other replicas. */
void store__learner_follow(struct replica *r);

#endif
