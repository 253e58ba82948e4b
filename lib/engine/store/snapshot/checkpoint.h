/* Writes B-tree checkpoints as worker jobs. */
#ifndef TC_ENGINE_STORE_SNAPSHOT_CHECKPOINT_H
#define TC_ENGINE_STORE_SNAPSHOT_CHECKPOINT_H

#include "engine/store/store_private.h"

/* Start a checkpoint if one was requested or is due by size or age, and none is running. Also start
 * a compaction if one is due. */
void store__checkpoint_maybe(struct replica *r, uint64_t now_ns);
/* Report the index of the durable checkpoint to Paxos. */
void store__checkpoint_report(struct replica *r);
/* Start a checkpoint if possible, even if nothing has changed. The replica must not be sealed. */
void store__checkpoint_force(struct replica *r, uint64_t now_ns);

#endif
