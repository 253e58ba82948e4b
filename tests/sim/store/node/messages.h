/* Decodes the Paxos messages that a store sends, packed or not, and simulates nodes of the previous
 * version, which do not understand packed messages (PaxosMessage.packed). */
#ifndef TC_SIM_STORE_MESSAGES_H
#define TC_SIM_STORE_MESSAGES_H

#include "sim/store/world.h"

struct world_message {
    uint64_t group_id;
    uint64_t ballot;
    uint32_t type; /* enum paxos_msg_type */
    size_t entry_count;
};
/* Decode the messages of a STORE_SEND effect, in order, and return their count. The caller frees
 * the array. */
size_t world_decode_messages(const struct store_effect *e, struct world_message **ret_messages);

/* Return true if the node runs the previous version until its next restart. */
bool world_is_old(const struct world_node *n);
/* world_old_beat() clears the capabilities in a heartbeat to or from such a node. world_old_reads()
 * returns false if the node cannot decode the message. */
void world_old_beat(const struct world_node *from, const struct world_node *to,
                    Tercet__Pb__NodeBeat *beat);
bool world_old_reads(const struct world_node *n, const Tercet__Pb__PaxosMessage *m);

#endif
