/* Measures the load on a replica and finds the key at which a split would balance it.
 *
 * Load is the requested read or write capacity, whichever is higher, in permille of one
 * partition's limit. The load includes throttled requests. A leader counts item requests, Query and
 * Scan pages, transactions and global index rows. Every replica counts its eventually consistent
 * reads. Once the load reaches half the limit, request keys are sampled (core/heat). If the load
 * persists, the best split key is reported to the planner, which splits the group there. If no
 * split would help, the load is reported to operators instead.
 */
#ifndef TC_ENGINE_STORE_REQUEST_LOAD_H
#define TC_ENGINE_STORE_REQUEST_LOAD_H

#include "core/heat/heat.h"
#include "engine/store/store_private.h"

enum {
    STORE_LOAD_COLD = 250, /* two partitions that stay below this fit into one */
    STORE_LOAD_HALF = 500, /* above this, the partition could not absorb twice its load */
    STORE_LOAD_HALF_MS = 60000,
    STORE_LOAD_HOT = 800,
    STORE_LOAD_HOT_MS = 10000,
};

/* Record a client request that was admitted (TC_OK) or throttled (TC_ETHROTTLED). Other errors
 * are ignored, because the request will be retried. */
void store__load_note(struct replica *r, struct tc_slice key, tc_err admitted);
/* Record the write of a global index row. The row may come from a restore, so it does not count as
 * client activity. */
void store__load_note_row(struct replica *r, struct tc_slice key, tc_err admitted);
/* Return the current load in permille, or 0 if the replica is idle. */
uint32_t store__load_now(const struct replica *r);
/* Return the load averaged over a minute, or over a leader's term if that is shorter. It is used to
 * balance nodes. A new leader needs one to two seconds for its first sample. */
uint32_t store__load_steady(const struct replica *r);
/* Return true if the load has been above STORE_LOAD_HOT for STORE_LOAD_HOT_MS. */
bool store__load_is_hot(const struct replica *r);
/* Return true if the load is above STORE_LOAD_HOT, but not yet for long enough to decide whether to
 * split. */
bool store__load_is_rising(const struct replica *r);
/* Return the best split point. A point is available only if the replica is hot, or its load has
 * been above STORE_LOAD_HALF for STORE_LOAD_HALF_MS. Otherwise, or if there are too few samples,
 * the result has the kind HEAT_FEW. */
struct heat_point store__load_point(const struct replica *r);
/* Return the most requested key. If that key is unknown, the result has the kind HEAT_FEW. */
struct heat_point store__load_top(const struct replica *r);
/* Free the samples of a replica that no longer gets requests. */
void store__load_expire(struct replica *r);
void store__load_free(struct replica *r);

#endif
