/* Batches the replication messages of all groups to one peer store.
 *
 * A message that can be sent now is appended to the last batch queued for that peer, unless the
 * shell has already dequeued that batch. A message that waits for the log is batched with the
 * others that wait for the same log write, and more messages can be appended once that write is
 * durable. Each round therefore sends one network message per peer, with acknowledgments
 * piggybacked on entries. Peers whose heartbeats do not advertise support for batching get each
 * message separately.
 */
#ifndef TC_ENGINE_STORE_RUNTIME_LINK_H
#define TC_ENGINE_STORE_RUNTIME_LINK_H

#include "engine/store/store_private.h"

enum {
    STORE_UNDERSTANDS_PACKED = 1, /* bits of NodeBeat.understands */
};

struct store_link {
    uint8_t store[STORE_UUID_BYTES];
    bool understands;           /* the peer's latest heartbeat advertised packed messages */
    uint32_t ends;              /* store__pack_ends */
    uint32_t share;             /* the peer's store__overload_share */
    uint64_t share_ns;          /* when the peer last reported it; 0: never */
    struct store_effect *open;  /* a ready effect that accepts more messages, or NULL */
    struct store_effect *waits; /* likewise, an effect that waits for the log */
    size_t usual_bytes;         /* size of the last effect sent; preallocated for the next */
};

/* Update the link from a validated heartbeat. */
void store__link_heard(struct store *s, const Tercet__Pb__NodeBeat *beat);
/* Return the link, or NULL if the peer is not known to support packed messages. */
struct store_link *store__link_find(const struct store *s, const uint8_t *uuid);
/* Send `msg` once the log is durable up to `after_lsn`. `msg` must not carry a configuration. */
void store__link_send(struct store *s, struct store_link *l, const char *addr, uint64_t after_lsn,
                      uint64_t group_id, const struct paxos_msg *msg);
/* store__link_ready notifies the link that its effect is ready to be sent. store__link_leaves
 * notifies the link that the shell has taken the effect, so nothing more may be appended. */
void store__link_ready(struct store_effect *e);
void store__link_leaves(struct store_effect *e);
/* Call after all effects have been freed. */
void store__links_free(struct store *s);

#endif
