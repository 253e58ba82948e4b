/* Iterates over the rows of a key range, skipping rows of other kinds.
 *
 * A table's items and auxiliary rows share one B-tree. A scan of items skips the auxiliary rows,
 * and a scan of a local index skips everything else. The iterator skips by seeking, never row by
 * row.
 */
#ifndef TC_ENGINE_STORE_REPLICA_SPAN_H
#define TC_ENGINE_STORE_REPLICA_SPAN_H

#include "engine/store/store_private.h"

struct store_span {
    struct tc_slice start;
    struct tc_slice end;   /* exclusive; empty: unbounded */
    struct tc_slice after; /* last key of the previous page; empty: none */
    bool reverse;
    uint8_t index_id;   /* rows of this local index; 0: items */
    struct tc_buf jump; /* scratch */
};

void store__span_deinit(struct store_span *s);
/* Move the cursor to the first or the next matching row.
 *   Errors   TC_EEND (no more rows), and those of the B-tree */
TC_MUST_USE tc_err store__span_first(struct store_span *s, struct lsm_cursor *c);
TC_MUST_USE tc_err store__span_next(struct store_span *s, struct lsm_cursor *c);

#endif
