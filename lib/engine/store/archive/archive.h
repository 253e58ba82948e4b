/* store__archive: what this node offers to the archiver, group by group.
 *
 * A leader offers its committed entries above the archive's end when they are old or many enough;
 * the others offer chain hashes of ranges that the archiver wants compared. Everybody asks first
 * where the archive ends, because the manifest and not the replica knows.
 */
#ifndef TC_ENGINE_STORE_ARCHIVE_ARCHIVE_H
#define TC_ENGINE_STORE_ARCHIVE_ARCHIVE_H

#include "engine/store/store_private.h"

/* The replica may have something to offer: store_segment_next looks at it. */
void store__archive_schedule(struct replica *r, uint64_t now_ns);
/* This leader has committed writes that are not in the archive yet, or cannot rule that out because
 * it is taking over or handing over. */
bool store__archive_waits(const struct replica *r);
/* Fill in what shows which archive is this cluster's: its identity, and an archived position of
 * the system group's log. */
void store__archive_identify(const struct store *s, Tercet__Pb__NodeInfoReply *reply);

#endif
