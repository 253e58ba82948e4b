/* Pure functions on the checkpoints of links. A NULL or invalid checkpoint has no progress. */
#ifndef TC_REPLICATOR_GLOBAL_LINK_CHECKPOINT_H
#define TC_REPLICATOR_GLOBAL_LINK_CHECKPOINT_H

#include "base/arena.h"
#include "proto/region.pb-c.h"

/* Return the checkpoint with the higher epoch or, within one epoch, the better progress for each
 * key. To fit in a record, the result may understate that, but never lowers the watermark. */
Tercet__Pb__LinkCheckpoint *global_checkpoint_merge(const Tercet__Pb__LinkCheckpoint *a,
                                                    const Tercet__Pb__LinkCheckpoint *b,
                                                    struct tc_arena *arena);
/* Return the lowest watermark of any key, or 0 if the checkpoint has another epoch. */
uint64_t global_checkpoint_watermark_ns(const Tercet__Pb__LinkCheckpoint *c, uint64_t epoch);
bool global_checkpoint_is_filled(const Tercet__Pb__LinkCheckpoint *c, uint64_t epoch);

#endif
