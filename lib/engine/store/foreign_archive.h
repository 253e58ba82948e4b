/* Handles the archiver's report that its archive belongs to another cluster.
 *
 * The archiver responds to nodes that do not know their cluster id yet, so a replica may have
 * learned the archive end of another cluster's group. That position must not be taken as
 * evidence of a rollback.
 */
#ifndef TC_ENGINE_STORE_FOREIGN_ARCHIVE_H
#define TC_ENGINE_STORE_FOREIGN_ARCHIVE_H

#include "engine/store/store.h"

/* Forget where this group's archive ends, if the group is on this store. When an offer has
 * failed with TC_EAUTH, call this function before store_archive_offer_failed. */
void store_archive_foreign(struct store *s, uint64_t group_id);

#endif
