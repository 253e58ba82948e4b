/* Handles the archiver's report that its archive belongs to another cluster.
 *
 * The archiver responds to nodes that do not know their cluster id yet, so a replica may have
 * learned the archive end of another cluster's group. Such an end is no evidence of a rollback.
 */
#ifndef TC_ENGINE_STORE_FOREIGN_ARCHIVE_H
#define TC_ENGINE_STORE_FOREIGN_ARCHIVE_H

#include "engine/store/store.h"

/* Forget the archive's end for this group, if the store has it. Call it before
 * store_archive_offer_failed when an offer has failed with TC_EAUTH. */
void store_archive_foreign(struct store *s, uint64_t group_id);

#endif
