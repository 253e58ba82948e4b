/* Saves object store requests while the cluster is idle (docs/internals/formats/archive.md).
 *
 * Canaries and leases write all the time. Such writes are "routine". If a scrubber finds that no
 * node has had any others for ARCHIVE_IDLE_MS, all leaders offer their entries together, once in
 * that period. Any other write ends this on its own nodes, and on the rest at the scrubber's next
 * query.
 */
#ifndef TC_ENGINE_STORE_ARCHIVE_IDLE_H
#define TC_ENGINE_STORE_ARCHIVE_IDLE_H

#include "core/entry/entry.h"
#include "engine/store/store_private.h"

/* Return true for the tables of the canaries, and for that of the triggers' leases. A checkpoint
 * that a disaster loses only causes a second delivery. */
bool store__idle_is_canary(const struct replica *r);
void store__idle_note_write(struct replica *r, const struct entry_write *w);
/* Process a scrubber's query. Return for how many milliseconds all writes have been routine. */
uint64_t store__idle_query(struct store *s, bool cluster_is_idle);
/* Return true if entries that have waited since since_ns should wait longer. */
bool store__idle_defers(const struct store *s, uint64_t since_ns, uint64_t now_ns);

#endif
