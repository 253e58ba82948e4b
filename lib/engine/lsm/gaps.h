/* gaps: a few key ranges that are known to contain no items.
 *
 * A cursor that had to skip many tombstones records their range, and later cursors jump over it.
 * Without this, a queue that is consumed from its start would skip all earlier deletions on each
 * read, and a scan that restarts after a cache miss might never get through. The least recently
 * recorded range is forgotten first.
 */
#ifndef TC_ENGINE_LSM_GAPS_H
#define TC_ENGINE_LSM_GAPS_H

#include "base/buf.h"

/* The keys in [start, end). */
struct lsm_gap {
    struct tc_buf start;
    struct tc_buf end;
};

/* A zeroed struct is empty. */
struct lsm_gaps {
    struct lsm_gap *at; /* disjoint, oldest first */
    uint32_t count;
};

/* Widen a gap, which may be zeroed, to include one key or another gap. */
void lsm_gap_cover_key(struct lsm_gap *g, struct tc_slice key);
void lsm_gap_cover(struct lsm_gap *g, const struct lsm_gap *other);
void lsm_gap_deinit(struct lsm_gap *g);

/* Record a gap, taking over its memory and zeroing it. */
void lsm_gaps_add(struct lsm_gaps *gaps, struct lsm_gap *g);
/* Return the gap that contains the key, or NULL. It is valid until the next change. */
const struct lsm_gap *lsm_gaps_find(const struct lsm_gaps *gaps, struct tc_slice key);
/* Note that an item was inserted. */
void lsm_gaps_exclude(struct lsm_gaps *gaps, struct tc_slice key);
void lsm_gaps_deinit(struct lsm_gaps *gaps);

#endif
