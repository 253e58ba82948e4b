/* Decides what this node offers to the archiver for each group.
 *
 * A leader offers the committed entries that are not archived yet, once those entries reach an age
 * or size threshold. The other replicas offer the chain hashes of ranges that the archiver wants to
 * verify. Every replica first queries where the archive ends, because only the archive's manifest
 * knows that.
 */
#ifndef TC_ENGINE_STORE_ARCHIVE_ARCHIVE_H
#define TC_ENGINE_STORE_ARCHIVE_ARCHIVE_H

#include "engine/store/store_private.h"

/* Queue the replica so that store_offer_next checks whether the replica has entries or chain
 * hashes for the archiver. */
void store__archive_schedule(struct replica *r, uint64_t now_ns);
/* Return true if this leader has committed writes that are not archived yet, or cannot rule that
 * out because a leadership change is in progress. */
bool store__archive_waits(const struct replica *r);
/* Archive the log up to `index` without waiting for more entries. */
void store__archive_hurry(struct replica *r, uint64_t index);
/* Fill in the fields that identify this cluster's archive: the cluster id, and the index and chain
 * hash of an archived entry in the system group's log. */
void store__archive_identify(const struct store *s, Tercet__Pb__NodeInfoReply *reply);
/* Add the time and the positions up to which this node's logs are archived, and pack the reply. */
void store__archive_append_report(struct store *s, Tercet__Pb__NodeInfoReply *reply,
                                  struct tc_buf *out);
/* Note the time of the oldest unarchived entry, which had to be read from the disk. */
void store__archive_time_fetched(struct replica *r);

#endif
