/* Sends and receives the store's heartbeats, which replace the per-group heartbeats of all its
 * quiet groups (core/support, docs/internals/protocols/heartbeats.md).
 *
 * A heartbeat's CRC32C covers its fixed fields as little-endian numbers in field order, both
 * UUIDs, the sender's address, and the listed groups with their numbers. An acknowledgment has
 * one CRC32C over its numbers and UUIDs, and a second one for the clock reading, which older
 * releases do not send. Invalid input from a peer causes an error, never an assertion failure.
 */
#ifndef TC_ENGINE_STORE_NODE_HEARTBEAT_H
#define TC_ENGINE_STORE_NODE_HEARTBEAT_H

#include "core/support/support.h"
#include "engine/store/store_private.h"

/* Call after loading the store's identity and before opening the first replica.
 *   Errors   TC_EINVAL  the lease duration is invalid */
TC_MUST_USE tc_err store__heartbeat_open(struct store *s);
/* Call after freeing the last replica. */
void store__heartbeat_close(struct store *s);
/* Detect peers that have become unreachable or reachable. Call it before ticking the replicas. */
void store__heartbeat_check_peers(struct store *s, uint64_t now_ns);
/* Send the heartbeats that are due. Call this after ticking the replicas. That order ensures
 * that the heartbeat lists any group that has just woken, and that a QUIET message is sent
 * before a heartbeat that would contradict the message. */
void store__heartbeat_send(struct store *s, uint64_t now_ns);
/* Return the time at which store__heartbeat_check_peers or store__heartbeat_send next has work. */
uint64_t store__heartbeat_deadline_ns(const struct store *s);

/* Validate and convert a heartbeat or an acknowledgment. A heartbeat's list of woken groups is
 * not included in the result.
 *   Errors   TC_ECORRUPT  a checksum or bound is violated */
TC_MUST_USE tc_err store__heartbeat_decode(const Tercet__Pb__NodeBeat *m,
                                           struct support_beat *ret_beat);
TC_MUST_USE tc_err store__heartbeat_ack_decode(const Tercet__Pb__NodeBeatAck *m,
                                               struct support_ack *ret_ack);
/* Compute the checksum fields. */
uint32_t store__heartbeat_crc(const Tercet__Pb__NodeBeat *b);
uint32_t store__heartbeat_ack_crc(const Tercet__Pb__NodeBeatAck *a);
uint32_t store__heartbeat_ack_wall_crc(const Tercet__Pb__NodeBeatAck *a);

#endif
