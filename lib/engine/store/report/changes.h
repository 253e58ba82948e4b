/* Records what changes on this store, so that autoadmin does not have to read everything: the
 * states of the replicas (engine/system/census.h) and the writes to the system group
 * (engine/system/journal.h). */
#ifndef TC_ENGINE_STORE_REPORT_CHANGES_H
#define TC_ENGINE_STORE_REPORT_CHANGES_H

#include "core/entry/entry.h"
#include "engine/store/store_private.h"

/* Update the replica's census state. Its digest must be up to date. */
void store__changes_note(struct replica *r);
/* Remove a replica that is being freed. */
void store__changes_drop(struct replica *r);
/* Append `reply`, with the census changes after `since`. */
void store__changes_append_census(struct store *s, const Tercet__Pb__CensusPosition *since,
                                  Tercet__Pb__NodeInfoReply *reply, struct tc_buf *out);
/* Call these for each applied write, and after each batch of applied entries. They ignore all
 * groups but the system group. */
void store__changes_written(struct replica *r, const struct entry_write *w, uint64_t index);
void store__changes_applied(struct replica *r);

#endif
