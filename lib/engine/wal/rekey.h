/* Moves a running log from plain records, or from an earlier key generation, to the newest one.
 *
 * A segment file is outdated if any of its bytes may be in an earlier form, including the leftovers
 * of its previous uses. The log starts a segment in a new file, its owner copies the live records
 * forward, and wal_prepare_take then deletes the outdated files. None of this needs client writes.
 * All functions belong to the log's owner.
 */
#ifndef TC_ENGINE_WAL_REKEY_H
#define TC_ENGINE_WAL_REKEY_H

#include "engine/wal/wal.h"

/* Call this when a plain log gets a ring, and whenever that ring gets a generation. A plain log
 * starts to encrypt once its queue is empty, because queued records reserved only their plain
 * size. */
void wal_use_ring(struct wal *w, const struct crypto_ring *ring);
/* Start a new segment if that helps to remove an outdated file. Call this periodically. */
void wal_rekey_step(struct wal *w);
/* Return true if the owner should now call wal_copy_forward to remove an outdated file. */
bool wal_rekey_needs_copy(const struct wal *w);
/* Count the outdated files. Once this is 0, the log needs only the ring's newest generation. */
uint32_t wal_outdated_count(const struct wal *w);

#endif
