/* A compact fixed layout that packs many replication messages into one PaxosMessage.
 *
 * The messages caused by writes (entries and acknowledgments) need neither a configuration nor
 * the sender's address, and a node sends them for many groups at once. Each message is one
 * element of PaxosMessage.packed: a struct store_pack_head, one struct store_pack_entry per
 * entry, and the bodies, all little-endian. The header's checksum also covers the sender's and the
 * receiver's store UUIDs, which appear only once, in the enclosing PaxosMessage. Each body is
 * covered by its entry's checksum.
 *
 * The decoding functions handle untrusted bytes: they return errors and never assert.
 */
#ifndef TC_ENGINE_STORE_RUNTIME_PACK_H
#define TC_ENGINE_STORE_RUNTIME_PACK_H

#include "engine/store/runtime/wire.h"

/* This struct is a wire format, so never change it. Instead, add a new layout with its own bit
 * in NodeBeat.understands. */
struct store_pack_head {
    uint32_t crc; /* CRC32C of both UUIDs, the rest of this header and the entry headers */
    uint16_t type;
    uint16_t entry_count;
    uint32_t from; /* replica_ids */
    uint32_t to;
    uint32_t flags;
    uint32_t zero;
    uint64_t group_id;
    uint64_t ballot;
    uint64_t seen_ballot;
    struct paxos_mark mark;
    struct paxos_mark last;
    uint64_t commit;
    uint64_t archived;
    uint64_t echo_ns;
};
struct store_pack_entry {
    uint64_t index;
    uint64_t ballot;
    uint64_t chain;
    uint32_t body_crc;
    uint32_t body_len; /* for a FAULTY entry, the length of the missing body */
    uint16_t type;
    uint16_t flags;
    uint32_t zero;
};

/* A received message with a validated header. The slices point into the received bytes. */
struct store_packed {
    struct store_pack_head head;
    struct tc_slice entries;
    struct tc_slice bodies;
};

/* Append the fields that start a PaxosMessage with packed messages. */
void store__pack_begin(struct tc_buf *out, const uint8_t *from_store, const uint8_t *to_store);
/* Return the checksum of the two store UUIDs. It is the initial value for each header's
 * checksum. */
uint32_t store__pack_ends(const uint8_t *from_store, const uint8_t *to_store);
/* Append one message. It must have no configuration, and each entry must carry its body or be
 * empty or FAULTY. */
void store__pack_append(struct tc_buf *out, uint32_t ends, uint64_t group_id,
                        const struct paxos_msg *msg);

/* Validate the headers of a packed message.
 *   Errors   TC_ECORRUPT  a checksum or bound is violated */
TC_MUST_USE tc_err store__pack_open(struct tc_slice bytes, uint32_t ends,
                                    struct store_packed *ret_packed);
/* Validate and copy the bodies. After TC_OK, release `in` with store__wire_in_deinit.
 *   Errors   TC_ECORRUPT  a checksum or bound is violated */
TC_MUST_USE tc_err store__pack_take(const struct store_packed *p, struct store_wire_in *in);

#endif
