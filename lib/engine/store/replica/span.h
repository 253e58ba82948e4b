/* Iterates over the rows of a key range, skipping rows of other kinds.
 *
 * A table's items and auxiliary rows share one B-tree. A scan of items skips the auxiliary rows,
 * and a scan of a local index skips everything else. The iterator skips by seeking, never row by
 * row.
 */
#ifndef TC_ENGINE_STORE_REPLICA_SPAN_H
#define TC_ENGINE_STORE_REPLICA_SPAN_H

#include "engine/store/store_private.h"

/* How far a scan has come through keys that it does not return. */
struct store_trail {
    struct tc_buf last;
    struct tc_buf previous; /* the last key with another hash than `last` */
    uint64_t count;
};

struct store_span {
    struct tc_slice start;
    struct tc_slice end;   /* exclusive; empty: unbounded */
    struct tc_slice after; /* last key of the previous page; empty: none */
    bool reverse;
    uint8_t index_id;          /* rows of this local index; 0: items */
    size_t skip_max;           /* pause when skip_count reaches this; 0: never */
    struct store_trail *trail; /* receives the skipped keys; may be NULL */

    size_t skip_count;  /* seeks past rows of other kinds */
    struct tc_buf jump; /* the target of the last one */
    bool jumping;       /* store__span_first continues at `jump`; clear this when `after` changes */
};

/* Record `count` skipped keys, of which `key` is the last. */
void store__trail_add(struct store_trail *t, struct tc_slice key, uint64_t count);

void store__span_deinit(struct store_span *s);
/* Narrow the span to the partition's range. It may then point into `p`. */
void store__span_clip(struct store_span *s, const Tercet__Pb__Partition *p);
/* Move the cursor to the first or the next matching row.
 *   Errors   TC_EEND      there are no more rows
 *            TC_EPENDING  a read was deferred or skip_max was reached; continue with
 * store__span_first and those of the B-tree */
TC_MUST_USE tc_err store__span_first(struct store_span *s, struct lsm_cursor *c);
TC_MUST_USE tc_err store__span_next(struct store_span *s, struct lsm_cursor *c);
/* Finish one page of a scan that the caller can continue after `last`, the last key visited. `err`
 * is what stopped the scan. At the end of the rows, `last` is cleared. A deferred read ends the
 * page early, unless the page is empty. */
TC_MUST_USE tc_err store__span_end_page(tc_err err, struct tc_buf *last);
/* Return true if a row with this key matches and follows `after`. */
bool store__span_will_visit(const struct store_span *s, struct tc_slice key);
/* Return true if the item with this key may have a local index row between `start` and `end`. Such
 * bounds share only the partition key's hash with the item, so its whole item collection counts. */
bool store__span_may_index(struct tc_slice start, struct tc_slice end, struct tc_slice key);

#endif
