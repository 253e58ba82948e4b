/* store_overlay: the newest state of keys whose writes are proposed but not yet applied.
 *
 * The leader evaluates conditions and updates against the B-tree with this overlay on top, so
 * that writes to one item can be pipelined without waiting for each other. For each key, the
 * overlay records the index of the newest pending write. Applying that entry removes the key
 * from the overlay.
 *
 * The overlay has one owner, is used from one thread, and is heap-allocated. Entry bodies are
 * shared blobs, and the overlay holds a reference to a body while any key uses it.
 * Invariant: every index held is greater than the replica's applied index.
 */
#ifndef TC_ENGINE_STORE_REPLICA_OVERLAY_H
#define TC_ENGINE_STORE_REPLICA_OVERLAY_H

#include "base/blob.h"
#include "base/map.h"

struct store_overlay {
    struct tc_map keys; /* storage key -> struct overlay_slot */
};

struct store_overlay_hit {
    uint64_t index;       /* newest pending write of the key */
    bool present;         /* false: the pending write deletes it */
    struct tc_slice item; /* borrowed until the overlay changes */
};

void store_overlay_deinit(struct store_overlay *o);
/* Record that the entry at `index` stores `item` under `key`. An empty `item` means that the
 * entry deletes the key. `item` points into `body`, and the overlay takes a reference on `body`. */
void store_overlay_put(struct store_overlay *o, struct tc_slice key, uint64_t index,
                       struct tc_blob *body, struct tc_slice item);
bool store_overlay_get(const struct store_overlay *o, struct tc_slice key,
                       struct store_overlay_hit *ret_hit);
/* Return true if the latest pending write of the key deletes it. */
bool store_overlay_deletes(const struct store_overlay *o, struct tc_slice key);
/* Call this after the entry at `index` was applied. Removes `key` from the overlay unless a
 * newer write to that key is pending. */
void store_overlay_applied(struct store_overlay *o, struct tc_slice key, uint64_t index);
/* Discard all pending writes, for example because the term has ended. */
void store_overlay_clear(struct store_overlay *o);

#endif
