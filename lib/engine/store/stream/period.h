/* Starts and ends the periods of a group (core/stream/capture.h). The leader writes the capture row
 * when it differs from the applied schema or has reached its age. At most one such write is
 * pending. */
#ifndef TC_ENGINE_STORE_STREAM_PERIOD_H
#define TC_ENGINE_STORE_STREAM_PERIOD_H

#include "engine/store/store_private.h"

/* Call this before the leader's other periodic writes, which need the row to be loaded. */
void store__period_tick(struct replica *r);
/* Handle a mutation of the entry that is being applied. */
void store__period_applied(struct replica *r, const struct entry_mutation *m);
/* Return true if the replica leads, its row matches the schema, and no change is pending. */
bool store__period_is_settled(const struct replica *r);
/* Return true if the replica leads and cannot rule out an applied or pending row. */
bool store__period_may_be_open(const struct replica *r);

#endif
