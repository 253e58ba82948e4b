/* Keeps the dirty B-tree pages of all replicas within the node's memory budget. The changes that
 * wait to be written as a sorted run count as dirty pages too.
 *
 * Up to a quarter of the budget may be dirty. Above that, the replicas with the most dirty pages
 * write checkpoints, so dirty pages rarely reach half of the budget. If they reach three
 * quarters, the disk is not keeping up with the clients. In that case, replicas with many dirty
 * pages stop applying entries until a checkpoint completes (group/apply.c). Writes then slow
 * down to the speed of the disk.
 */
#ifndef TC_ENGINE_STORE_NODE_MEMORY_H
#define TC_ENGINE_STORE_NODE_MEMORY_H

#include "engine/store/store_private.h"

/* Request checkpoints if too many pages are dirty. */
void store__memory_tick(struct store *s, uint64_t now_ns);

#endif
