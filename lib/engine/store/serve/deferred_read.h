/* Defers a strongly consistent read whose client may know of a write that the leader has not
 * applied: that of a transaction which has locked the item, or one that a stream has shown. The
 * read waits until the write is known and applied, and then runs again. */
#ifndef TC_ENGINE_STORE_SERVE_DEFERRED_READ_H
#define TC_ENGINE_STORE_SERVE_DEFERRED_READ_H

#include "engine/store/store_private.h"

struct txn_query;

/* Return true if the read has been deferred or rejected. */
bool store__defers_item_read(struct replica *r, uint64_t token, const Tercet__Pb__ItemRequest *req);
bool store__defers_range_read(struct replica *r, uint64_t token,
                              const Tercet__Pb__RangeRequest *req);
/* Run a deferred read again, and free it. */
void store__run_deferred_read(struct store *s, struct txn_query *a);

#endif
