/* store__apply: from committed log entries to the B-tree. */
#ifndef TC_ENGINE_STORE_GROUP_APPLY_H
#define TC_ENGINE_STORE_GROUP_APPLY_H

#include "engine/store/store_private.h"

enum {
    STORE_APPLY_COUNT_MAX = 1024,
};

/* Apply what is committed and durable here, at most STORE_APPLY_COUNT_MAX entries: after a restart
 * there may be many, and the store must hear its peers meanwhile; a tick goes on. Stops early when
 * the B-tree must be written out first (r->stalled) or turns out damaged. */
void store__apply(struct replica *r);
/* The leader proposed body at index: its keys are to be read through the overlay from now on. */
void store__apply_add_pending(struct replica *r, uint64_t index, struct tc_blob *body);
/* What an installed snapshot holds was never applied here, but before this replica leads it must
 * know the request ids and the time of those entries: take them from the log, in order, as they are
 * known to be committed. */
void store__apply_load_request_ids(struct replica *r);
/* Follow what is committed; does nothing where a B-tree is. */
void store__learner_follow(struct replica *r);

#endif
