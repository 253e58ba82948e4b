/* store__link: messages of all groups to one other store, joined into few.
 *
 * What may leave now joins the newest message to that store which the shell has not taken yet; what
 * waits for the log joins those that wait for the same write of it, and when that is durable, more
 * may join on the way out. So a round of the shell sends each store one message, and
 * acknowledgements ride with entries. Stores of a version that does not understand this (NodeBeat
 * tells) get each message by itself.
 */
#ifndef TC_ENGINE_STORE_RUNTIME_LINK_H
#define TC_ENGINE_STORE_RUNTIME_LINK_H

#include "engine/store/store_private.h"

enum {
    STORE_UNDERSTANDS_PACKED = 1, /* bits of NodeBeat.understands */
};

struct store_link {
    uint8_t store[STORE_UUID_BYTES];
    bool understands;           /* as its newest beat said */
    uint32_t ends;              /* store__pack_ends */
    uint32_t share;             /* of writes beyond promises that it takes, as it said ... */
    uint64_t share_ns;          /* ... then; 0: never */
    struct store_effect *open;  /* ready, and more may join it; NULL: none */
    struct store_effect *waits; /* held for the log, likewise */
    size_t usual_bytes;         /* of the last one that left: room for the next */
};

/* A beat of that store, which was found sound. */
void store__link_heard(struct store *s, const Tercet__Pb__NodeBeat *beat);
/* NULL: it does not understand packed messages, as far as is known. */
struct store_link *store__link_find(const struct store *s, const uint8_t *uuid);
/* Send msg, which has no configuration, once the log is durable up to after_lsn. */
void store__link_send(struct store *s, struct store_link *l, const char *addr, uint64_t after_lsn,
                      uint64_t group_id, const struct paxos_msg *msg);
/* An effect of a link became ready; or it leaves, and nothing may join it any more. */
void store__link_ready(struct store_effect *e);
void store__link_leaves(struct store_effect *e);
/* After the last effect is gone. */
void store__links_free(struct store *s);

#endif
