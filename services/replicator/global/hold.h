/* The rules by which scrubbers hold a region's floor (docs/internals/protocols/global.md).
 *
 * Comparisons share one hold, which ends when the last of them releases it. Overlapping comparisons
 * could keep the floor from rising forever, so an old hold admits no new ones until a round has
 * found the floor free. The functions are pure, and the caller stores the changed record. */
#ifndef TC_REPLICATOR_GLOBAL_HOLD_H
#define TC_REPLICATOR_GLOBAL_HOLD_H

#include "base/arena.h"
#include "proto/region.pb-c.h"

enum {
    GLOBAL_HOLD_ADMITS_MS = 120000,  /* an older hold admits no new holder */
    GLOBAL_HOLD_RENEWS_MS = 3600000, /* an older hold cannot be renewed */
    GLOBAL_HOLDERS_MAX = 256,
};

/* Apply the request. Return false if it is rejected, in which case nothing has changed. */
bool global_hold_apply(Tercet__Pb__GlobalProgress *p, const Tercet__Pb__RegionHold *request,
                       uint64_t wall_ms, uint64_t random, struct tc_arena *arena);
/* Record that a round has found no hold, or an expired one. */
void global_hold_clear(Tercet__Pb__GlobalProgress *p);

#endif
