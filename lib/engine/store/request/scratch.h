/* The size of a store's scratch arena, in which one request is evaluated. It follows from the
 * limits of the API, so that no legal request runs out of memory.
 *
 * A request that writes several items begins another item only while it has used at most
 * STORE_SCRATCH_BATCH_BYTES. Otherwise it fails with TC_ELIMIT, like a request whose log entry is
 * too large, and the sender divides it. The arena allocates only what a request uses.
 */
#ifndef TC_ENGINE_STORE_REQUEST_SCRATCH_H
#define TC_ENGINE_STORE_REQUEST_SCRATCH_H

#include "core/index/index_aux.h"
#include "core/index/index_derive.h"
#include "core/paxos/entry.h"
#include "core/txn/txn.h"
#include "engine/btree/btree.h"

enum {
    STORE_SCRATCH_BATCH_BYTES = 4 * PAXOS_BODY_BYTES_MAX,
    /* Copies of one item: two while an update is evaluated, the result, its lock, and its rows in
     * the local indexes. */
    STORE_SCRATCH_ITEM_COPIES = 4 + INDEX_LOCAL_MAX,
    /* The old and new key in each index, the keys of the derived rows, and those of an outcome row.
     * Each counts twice below, which leaves room for the small structs. */
    STORE_SCRATCH_ITEM_KEYS = 2 * INDEX_DEFS_MAX + INDEX_MUTATIONS_MAX + TXN_PARTS_MAX,
    STORE_SCRATCH_BYTES_MAX =
        STORE_SCRATCH_BATCH_BYTES + STORE_SCRATCH_ITEM_COPIES * ITEM_ENCODED_BYTES_MAX +
        2 * STORE_SCRATCH_ITEM_KEYS * BTREE_KEY_BYTES_MAX + 2 * INDEX_OUTBOX_BYTES_MAX,
};

static_assert((TXN_BYTES_MAX / ITEM_BYTES_MAX + 2) * ITEM_ENCODED_BYTES_MAX <=
                  STORE_SCRATCH_BYTES_MAX,
              "the items of a transactional read fit, however large their encoding is");

#endif
