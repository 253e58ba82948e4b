/* Writes the rows that the leader of a global index's group receives from the base table.
 *
 * Each row is derived from the state of the base table's group at some hybrid time, and that time
 * is the row's version. A row that is not newer than the stored one is ignored, so rows may arrive
 * late, twice and in any order. A deleted row leaves a tombstone with its version
 * (index_version_is_tombstone), and an expiry row that lets expire.h drop the tombstone later.
 * Dropping the tombstone is safe for two reasons: no message stays in flight for as long as a
 * tombstone is kept, and the base table's group never sends an older state after applying a newer
 * one.
 */
#ifndef TC_ENGINE_STORE_INDEX_ROWS_H
#define TC_ENGINE_STORE_INDEX_ROWS_H

#include "engine/store/store_private.h"

/* Validate a request. Its rows must be within the count limit and in key order. Each row needs a
 * version, and its key must not be an auxiliary key. If a row has an item, the item needs at
 * least one attribute, and every attribute needs a name.
 *   Errors   TC_EINVAL */
TC_MUST_USE tc_err store__rows_check(const Tercet__Pb__IndexRequest *req);

/* Encode the value of a tombstone's expiry row: u8 layout = 2 | u64be version. */
void store__tombstone_encode(uint64_t version, struct tc_buf *out);
/* Decode a value written by store__tombstone_encode.
 *   Errors   TC_ECORRUPT */
TC_MUST_USE tc_err store__tombstone_decode(struct tc_slice value, uint64_t *ret_version);

#endif
