/* Keeps the known histories of other stores (history.h), and exchanges histories in heartbeats
 * (docs/internals/protocols/rollback.md).
 *
 * Every heartbeat and acknowledgment carries three histories: the sender's, the receiver's, and
 * that of one other store, chosen in rotation. A store requests all histories from a peer after
 * starting, or after not hearing from that peer for three lease periods. Until the histories
 * arrive, the store drops the peer's replication messages. The store therefore learns of a
 * rollback before it can vote with that peer.
 *
 * The file `peers` keeps the histories across restarts. The worker thread writes the file at
 * most once per second.
 */
#ifndef TC_ENGINE_STORE_ROLLBACK_PEER_HISTORY_H
#define TC_ENGINE_STORE_ROLLBACK_PEER_HISTORY_H

#include "engine/store/store_private.h"

/* Load the file `peers`. A damaged file counts as empty, because the peers will send the histories
 * again.
 *   Errors   TC_EIO */
TC_MUST_USE tc_err store__peer_history_open(struct store *s);
void store__peer_history_close(struct store *s);
void store__peer_history_tick(struct store *s, uint64_t now_ns);

/* Build the `histories` field of a message to the store `to`. Valid until the next call. */
ProtobufCBinaryData store__peer_history_pack(struct store *s, const uint8_t *to);
/* Process the `histories` field of a message from the store `from`. The field is empty if the
 * sender runs a release without histories. An invalid field is ignored. This call may fence
 * replicas and change the boot number. */
void store__peer_history_receive(struct store *s, const uint8_t *from, struct tc_slice field);
/* Return true if replication messages from the store `from` may be processed. */
bool store__peer_history_admits(const struct store *s, struct tc_slice from);
/* Mark every known divergence as resolved, so that no more stores are fenced because of it. */
void store__peer_history_resolve(struct store *s);
/* Return true if the history of any other store records a divergence, resolved or not. */
bool store__peer_history_saw_divergence(const struct store *s);

#endif
