/* Outbox rows that were delivered, and that a pending entry deletes or overwrites.
 *
 * They stay in the B-tree until that entry is applied, and need not be sent again. A pending write
 * alone is no reason to skip a row, because a busy item always has one. Forgetting a row is safe.
 */
#ifndef TC_ENGINE_STORE_INDEX_REPLACED_H
#define TC_ENGINE_STORE_INDEX_REPLACED_H

#include "engine/store/index/delivery.h"

struct store_replaced {
    struct tc_map rows; /* key -> the hybrid time that was delivered */
};

/* Add the delivered owners of a finished delivery. */
void store__replaced_add(struct store_replaced *set, const struct delivery *d);
/* Forget the rows that no pending entry writes. Call it before building a batch. */
void store__replaced_prune(struct store_replaced *set, const struct store_overlay *pending);
bool store__replaced_has(const struct store_replaced *set, struct tc_slice key, uint64_t hlc_ns);
/* Forget all rows, and free their memory. */
void store__replaced_clear(struct store_replaced *set);

#endif
