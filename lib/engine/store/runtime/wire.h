/* Converts between the PaxosMessage protobuf and struct paxos_msg.
 *
 * A message names its group and both stores, so messages are rejected if a replica id reappears on
 * a different store. The message's CRC32C covers the fixed fields as little-endian numbers in field
 * order, the numbers of each entry (including the body's CRC), the encoded configuration, and the
 * sender's packed Member if present. Bodies are checked against their CRC too, because the chain
 * hash depends on it.
 *
 * The decoding functions handle untrusted bytes: they return errors and never assert.
 */
#ifndef TC_ENGINE_STORE_RUNTIME_WIRE_H
#define TC_ENGINE_STORE_RUNTIME_WIRE_H

#include "base/buf.h"
#include "base/err.h"
#include "core/paxos/paxos.h"

#include "proto/storage.pb-c.h"

enum {
    WIRE_UUID_BYTES = 16,
};

struct store_wire_ends {
    uint64_t group_id;
    const uint8_t *from_store; /* WIRE_UUID_BYTES each */
    const uint8_t *to_store;
    const Tercet__Pb__Member *sender; /* NULL if the receiver already knows the sender */
};

/* A received message. It owns copies of the entry bodies. */
struct store_wire_in {
    struct paxos_msg msg; /* entries and config point into this struct */
    struct paxos_entry entries[PAXOS_MSG_ENTRIES_MAX];
    struct quorum_config config;
};

/* A message to be sent: the protobuf structs around a paxos_msg, packed by the caller. */
struct store_wire_out {
    Tercet__Pb__PaxosMessage pb;
    Tercet__Pb__LogEntry entries[PAXOS_MSG_ENTRIES_MAX];
    Tercet__Pb__LogEntry *pointers[PAXOS_MSG_ENTRIES_MAX];
    struct tc_buf config;
};

/* Fill in `to`, which borrows the body of `e`. */
void store__wire_put_entry(Tercet__Pb__LogEntry *to, const struct paxos_entry *e);
/* Fill in `out` from `msg`. Each entry of `msg` must carry its body, or be empty or FAULTY. The
 * bodies are borrowed, and `ends` and `msg` must outlive `out`. */
void store__wire_out_init(struct store_wire_out *out, const struct store_wire_ends *ends,
                          const struct paxos_msg *msg);
void store__wire_out_deinit(struct store_wire_out *out);

/* Compute the value of a message's crc field. */
uint32_t store__wire_crc(const Tercet__Pb__PaxosMessage *pb);

/* Validate and convert a message. After TC_OK, release `in` with store__wire_in_deinit.
 *   Errors   TC_ECORRUPT  a checksum or bound is violated */
TC_MUST_USE tc_err store__wire_in_init(struct store_wire_in *in,
                                       const Tercet__Pb__PaxosMessage *pb);
void store__wire_in_deinit(struct store_wire_in *in);

#endif
