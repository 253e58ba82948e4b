/* Handles strongly consistent reads of items that a transaction has locked. Such a read waits
 * until the outcome of the transaction is known and applied, and then runs again. */
#ifndef TC_ENGINE_STORE_SERVE_LOCKED_READ_H
#define TC_ENGINE_STORE_SERVE_LOCKED_READ_H

#include "engine/store/store_private.h"

struct txn_query;

/* Return true if a lock affects the read. The read has then been deferred or rejected. */
bool store__txn_defers_item(struct replica *r, uint64_t token, const Tercet__Pb__ItemRequest *req);
bool store__txn_defers_range(struct replica *r, uint64_t token,
                             const Tercet__Pb__RangeRequest *req);
/* Run a deferred read again, and free it. */
void store__txn_read_again(struct store *s, struct txn_query *a);

#endif
