/* The leader's background deletions in a global table (docs/internals/protocols/global.md).
 *
 * A sweep deletes the obsolete version rows. It runs once for each floor, phase and term, so a
 * group whose floor stands still does no work. In the phase PURGING, the sweep first deletes the
 * items at or below the cut, and it ends by setting the phase FILLING.
 *
 * A sweep follows the applied replication row, so every pending write has a version above its
 * floor. Progress is kept only in memory. Each upkeep takes one step, after the entries of the
 * previous step are applied. A step grows with the group's write rate. */
#ifndef TC_ENGINE_STORE_GLOBAL_SWEEP_H
#define TC_ENGINE_STORE_GLOBAL_SWEEP_H

#include "engine/store/store_private.h"

void store__sweep_tick(struct replica *r, uint64_t now_ns);
/* Start again, because proposed deletions may have been lost. This also frees the sweep's memory.
 */
void store__sweep_reset(struct replica *r);
/* Handle a mutation of the entry that is being applied. */
void store__sweep_applied(struct replica *r, const struct entry_mutation *m);

#endif
