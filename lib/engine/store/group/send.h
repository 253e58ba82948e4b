/* Turns the messages of Paxos into effects.
 *
 * An effect is held until the log records that it depends on are durable. A message whose entries
 * must first be read from the disk (log_fetch.h) is postponed, together with the later entries for
 * the same member. To Paxos, that is just a slow network.
 */
#ifndef TC_ENGINE_STORE_GROUP_SEND_H
#define TC_ENGINE_STORE_GROUP_SEND_H

#include "engine/store/store_private.h"

/* Send or postpone the messages of one Paxos step. */
void store__send_messages(struct replica *r, const struct paxos_out *out);
/* Send the postponed messages whose entries have been fetched, and fetch those of the next one. */
void store__send_postponed(struct replica *r);
void store__postponed_free(struct replica *r);

#endif
