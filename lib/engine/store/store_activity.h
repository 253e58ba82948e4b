/* How a store's work is divided among its replicas. */
#ifndef TC_ENGINE_STORE_ACTIVITY_H
#define TC_ENGINE_STORE_ACTIVITY_H

#include "base/buf.h"
#include "base/map.h"

struct store;

/* Append a packed ActivityReply for autoadmin's heat history, and start the next interval. */
void store_take_activity(struct store *s, struct tc_buf *out);
/* Return the busiest replica's share of the time spent on all replicas since the previous call, in
 * permille. `marks` holds the state between calls. If it is empty, the result is 0. */
uint32_t store_busiest_share(const struct store *s, struct tc_map *marks);

#endif
