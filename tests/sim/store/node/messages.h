/* said: what a store says about its groups, whichever way it is packed, and which nodes run the
 * version before, that knows no joined messages (PaxosMessage.packed). */
#ifndef TC_SIM_STORE_MESSAGES_H
#define TC_SIM_STORE_MESSAGES_H

#include "sim/store/world.h"

struct world_said {
    uint64_t group_id;
    uint64_t ballot;
    uint32_t type; /* enum paxos_msg_type */
    size_t entry_count;
};
/* The messages of a STORE_SEND, in order; the caller frees them. */
size_t world_said(const struct store_effect *e, struct world_said **ret_said);

/* This life of the node is of the version before. */
bool world_is_old(const struct world_node *n);
/* What such a node says and hears of itself; false: it can make nothing of this message. */
void world_old_beat(const struct world_node *from, const struct world_node *to,
                    Tercet__Pb__NodeBeat *beat);
bool world_old_reads(const struct world_node *n, const Tercet__Pb__PaxosMessage *m);

#endif
