/* Functions that the files of the top layer share. */
#ifndef TC_ENGINE_STORE_NODE_NODE_H
#define TC_ENGINE_STORE_NODE_NODE_H

#include "engine/store/store_private.h"

/* Return the hooks table, which connects the lower layers to the higher ones. */
const struct store_hooks *store__hooks(void);
/* Run the periodic work of the replicas that are active, past their deadline, or next in the sweep.
 */
void store__tick_replicas(struct store *s, uint64_t now_ns);
/* Deliver the messages that arrived while the replica was being created. */
void store__receive_early_messages(struct replica *r);
/* Transfer the leadership if the replica cannot apply its log because its descriptor is not saved.
 */
void store__drain_if_save_hangs(struct replica *r, uint64_t now_ns);
/* Transfer some leaderships to other nodes because this disk is full, slow or failing. */
void store__drain_bad_disk(struct store *s, uint64_t now_ns);

#endif
