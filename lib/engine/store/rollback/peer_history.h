/* What this store knows of the histories of other stores, and their exchange in
 * heartbeats (docs/internals/protocols/rollback.md).
 *
 * Every heartbeat and acknowledgement carries the histories of its sender, of its receiver and of
 * one other store in turn. A store that has just started, or has not heard a peer for three leases,
 * requests all histories from that peer, and drops the peer's replication messages until they have
 * arrived. It therefore learns of a rollback before it can vote with that peer.
 *
 * The file `peers` keeps the histories across restarts. The worker thread writes it, at most once
 * per second.
 */
#ifndef TC_ENGINE_STORE_ROLLBACK_PEER_HISTORY_H
#define TC_ENGINE_STORE_ROLLBACK_PEER_HISTORY_H

#include "engine/store/store_private.h"

/* Load the file. A damaged file counts as empty, because the peers have its content.
 *   Errors   TC_EIO */
TC_MUST_USE tc_err store__peer_history_open(struct store *s);
void store__peer_history_close(struct store *s);
void store__peer_history_tick(struct store *s, uint64_t now_ns);

/* Build the `histories` field of a message to the store `to`. Valid until the next call. */
ProtobufCBinaryData store__peer_history_pack(struct store *s, const uint8_t *to);
/* Process the `histories` field of a message from the store `from`. It is empty if the sender's
 * release has no histories; an invalid field is ignored. May fence replicas and change the boot
 * number. */
void store__peer_history_receive(struct store *s, const uint8_t *from, struct tc_slice field);
/* Return true if replication messages from the store `from` may be processed. */
bool store__peer_history_admits(const struct store *s, struct tc_slice from);
/* Mark every known divergence as resolved, so that it fences no further store. */
void store__peer_history_resolve(struct store *s);
/* Return true if the history of any other store records a divergence, resolved or not. */
bool store__peer_history_saw_divergence(const struct store *s);

#endif
