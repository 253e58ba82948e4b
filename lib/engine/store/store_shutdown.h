/* The steps of a graceful shutdown around store_drain. They only shorten pauses and the next start,
 * so a store may be closed or killed at any time. Call them on the store thread. */
#ifndef TC_ENGINE_STORE_STORE_SHUTDOWN_H
#define TC_ENGINE_STORE_STORE_SHUTDOWN_H

#include "engine/store/store.h"

/* Offer each leadership to a store that can keep it, if another member of the group is full, slow
 * or draining. Call this once, before store_drain, which accepts any successor if an offer fails.
 * Returns the store's time. */
uint64_t store_shutdown_begin(struct store *s);

/* Checkpoint each follower once, beginning with those that would replay the most log. Only one
 * checkpoint starts at a time, so that the caller can give up. Repeat the call, with the result of
 * store_shutdown_begin, until it returns true. */
bool store_shutdown_checkpoint(struct store *s, uint64_t began_ns);

#endif
