/* Serves the scrubber: content checksums at scrub markers, page verification, and row listings. */
#ifndef TC_ENGINE_STORE_SCRUB_SCRUB_H
#define TC_ENGINE_STORE_SCRUB_SCRUB_H

#include "engine/store/store_private.h"

/* Save the current content checksums while applying a SCRUB entry.
 *   Errors   those of btree_reload */
TC_MUST_USE tc_err store__scrub_remember(struct replica *r, const struct paxos_entry *e);
/* Log a marker if the replica leads a group that has logged no timestamp since it was recovered or
 * restored. The marker's time shows that later backups have lost nothing (lineage_find_loss). */
void store__scrub_mark_recovery(struct replica *r);
void store__scrub_free(struct replica *r);

#endif
