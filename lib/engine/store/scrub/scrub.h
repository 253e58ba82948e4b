/* store__scrub: content vectors at marked indices, page checks, buckets. */
#ifndef TC_ENGINE_STORE_SCRUB_SCRUB_H
#define TC_ENGINE_STORE_SCRUB_SCRUB_H

#include "engine/store/store_private.h"

/* A SCRUB entry is being applied: keep the content vector as it is now.
 *   Errors   those of btree_wake */
TC_MUST_USE tc_err store__scrub_remember(struct replica *r, const struct paxos_entry *e);
void store__scrub_free(struct replica *r);

#endif
