/* GroupTail: returns this region's writes from the log, or waits for the next one.
 *
 * From the first tail of its term on, a leader tracks the last entry that concerns tails: one with
 * a local version, or one that writes the replication row. A tail that has passed that entry skips
 * to the applied one without reading the log, so other regions' writes cost it nothing.
 *
 * A waiting tail holds only its request, which runs again from the top when it is woken. Tails
 * retain no log. Writes stay in the log for as long as their request ids are kept
 * (replica/dedup.h), so a tail that lags by less is never cut off.
 */
#ifndef TC_ENGINE_STORE_GLOBAL_TAIL_H
#define TC_ENGINE_STORE_GLOBAL_TAIL_H

#include "engine/store/store_private.h"

void store__tails_init(struct store *s);
/* Call it after all replicas have been freed. */
void store__tails_deinit(struct store *s);

/* Note an applied write. Call it only if r->tails.news_index is not 0. */
void store__tails_written(struct replica *r, const struct entry_write *w, uint64_t index);
/* Wake the replica's tails and stop tracking, because it may no longer serve them. */
void store__tails_reset(struct replica *r);
/* Respond to the tails that were woken, or whose time is up. */
void store__tails_run(struct store *s);
uint64_t store__tails_deadline_ns(const struct store *s);

#endif
