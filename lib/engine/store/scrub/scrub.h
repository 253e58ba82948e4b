/* Serves the scrubber: content checksums at scrub markers, page verification, and row listings. */
#ifndef TC_ENGINE_STORE_SCRUB_SCRUB_H
#define TC_ENGINE_STORE_SCRUB_SCRUB_H

#include "engine/store/store_private.h"

/* Save the current content checksums while applying a SCRUB entry.
 *   Errors   those of btree_reload */
TC_MUST_USE tc_err store__scrub_remember(struct replica *r, const struct paxos_entry *e);
void store__scrub_free(struct replica *r);

#endif
