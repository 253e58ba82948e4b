/* store__memory: dirty B-tree pages of all replicas stay within the node's budget.
 *
 * A quarter of it may be dirty without anybody caring. Above that the replicas whose checkpoints
 * release most write one, so that half of it is rarely reached. At three quarters, where the disk
 * does not take what the clients write, replicas that hold much apply their log no further until
 * some was written: writes then take as long as the disk needs for them.
 */
#ifndef TC_ENGINE_STORE_NODE_MEMORY_H
#define TC_ENGINE_STORE_NODE_MEMORY_H

#include "engine/store/store_private.h"

/* Ask for checkpoints, if need be. Part of the store's upkeep. */
void store__memory_tick(struct store *s, uint64_t now_ns);

#endif
