/* Derives the auxiliary rows of one write (core/index) from the replica's schema.
 *
 * All memory comes from the store's scratch arena, which the caller resets before
 * store__derive_read.
 */
#ifndef TC_ENGINE_STORE_REQUEST_DERIVE_H
#define TC_ENGINE_STORE_REQUEST_DERIVE_H

#include "core/index/index_derive.h"
#include "engine/store/store_private.h"

/* Return true if the group belongs to a table with a schema, so that writes may have derived
 * rows. */
static inline bool store__derives(const struct replica *r) {
    return __builtin_expect(r->data.schema != NULL, 0) && r->data.schema->kind == INDEX_TABLE;
}

struct store_derivation {
    struct index_write write;
    struct index_derived derived;
    uint64_t seen_index; /* pending entry that an auxiliary row comes from; 0: none */
};

/* Read the key's auxiliary rows. Call it before reading the item itself. Sets *ret to NULL if
 * the schema derives no rows.
 *   Errors   TC_ENOMEM, those of store__read_latest */
TC_MUST_USE tc_err store__derive_read(struct replica *r, struct tc_slice key,
                                      struct store_derivation **ret);
/* Like store__read_prefetch, for an item and the auxiliary rows that a write of it reads. */
void store__derive_prefetch(struct replica *r, struct tc_slice key);
/* Compute the derived mutations for a change of the item. hlc_ns is the time of the entry. The
 * replication row must be loaded. In a global table, a client's item fails with TC_ELIMIT if it
 * might not fit in an entry of another region.
 *   Errors   those of index_derive; for TC_EINVAL and TC_ELIMIT, `message` has DynamoDB's text */
TC_MUST_USE tc_err store__derive(struct replica *r, struct store_derivation *d, bool updated,
                                 struct tc_slice old_item, struct tc_slice new_item,
                                 uint64_t hlc_ns, struct tc_buf *message);
/* Return the bytes to charge for the local index rows, each rounded up to whole write units. */
uint64_t store__derive_local_bytes(const struct replica *r, const struct store_derivation *d);

#endif
