/* What a store does when the archiver reports that its archive belongs to another cluster.
 *
 * The archiver answers a node that does not know its cluster's identity yet, so a replica may have
 * learned the end of another cluster's group. That end is no evidence of a rollback. */
#ifndef TC_ENGINE_STORE_FOREIGN_ARCHIVE_H
#define TC_ENGINE_STORE_FOREIGN_ARCHIVE_H

#include "engine/store/store.h"

/* Forget the archive's end for this group, if the store has it. Call it before store_archive_lost
 * when an offer has failed with TC_EAUTH. */
void store_archive_foreign(struct store *s, uint64_t group_id);

#endif
