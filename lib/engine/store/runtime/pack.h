/* store__pack: replication messages in a fixed form, many of them to one PaxosMessage.
 *
 * What every write causes, entries and their acknowledgements, needs neither a configuration nor
 * the sender's place, and a node says it about many groups at once. Such a message is one element
 * of PaxosMessage.packed: struct store_pack_head, a struct store_pack_entry for each entry, then
 * the bodies, as they lie in memory (little-endian). The head's checksum also covers both uuids,
 * which the PaxosMessage carries once; a body is covered by its entry's.
 *
 * Every function that reads works on bytes that a peer made up: it answers, it never asserts.
 */
#ifndef TC_ENGINE_STORE_RUNTIME_PACK_H
#define TC_ENGINE_STORE_RUNTIME_PACK_H

#include "engine/store/runtime/wire.h"

/* On the wire: append a form with a bit of its own in NodeBeat.understands, never change one. */
struct store_pack_head {
    uint32_t crc; /* CRC32C of both uuids, the rest of this and the entries' heads */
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
    uint32_t body_len; /* FAULTY: of the body that is missing here */
    uint16_t type;
    uint16_t flags;
    uint32_t zero;
};

/* A received one whose head is sound; its entries are views into the bytes. */
struct store_packed {
    struct store_pack_head head;
    struct tc_slice entries;
    struct tc_slice bodies;
};

/* What a PaxosMessage with packed messages begins with. */
void store__pack_begin(struct tc_buf *out, const uint8_t *from_store, const uint8_t *to_store);
/* The checksum that both uuids begin. */
uint32_t store__pack_ends(const uint8_t *from_store, const uint8_t *to_store);
/* Append one. msg has no configuration; its entries carry their bodies, or are empty or FAULTY. */
void store__pack_append(struct tc_buf *out, uint32_t ends, uint64_t group_id,
                        const struct paxos_msg *msg);

/*   Errors   TC_ECORRUPT  the checksum or a bound does not hold */
TC_MUST_USE tc_err store__pack_open(struct tc_slice bytes, uint32_t ends,
                                    struct store_packed *ret_packed);
/* Check the bodies and copy them. in must be released with store__wire_in_deinit after TC_OK only.
 *   Errors   TC_ECORRUPT  a checksum or bound does not hold */
TC_MUST_USE tc_err store__pack_take(const struct store_packed *p, struct store_wire_in *in);

#endif
