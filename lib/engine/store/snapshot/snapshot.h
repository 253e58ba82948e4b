/* Sends and receives snapshots: full copies of a replica's B-tree.
 *
 * The sender pins its durable checkpoint and sends it in chunks of sorted items, with a small
 * window of unacknowledged chunks. The receiver builds a new B-tree next to its old one and
 * swaps it in atomically. The log then follows through ordinary ACCEPTs. The receiver's log starts
 * before the checkpoint, so that it also contains the entries that are not archived yet and the ids
 * of requests that may still be retried.
 *
 * A replica with a damaged B-tree requests a snapshot from its leader and keeps its log and
 * promises. A log replica that receives a snapshot also keeps its log, and becomes a storage
 * replica. A store receives a limited number of snapshots concurrently; a rejected sender retries
 * later.
 *
 * Disk I/O runs as jobs on the shell's worker, one at a time per snapshot.
 */
#ifndef TC_ENGINE_STORE_SNAPSHOT_SNAPSHOT_H
#define TC_ENGINE_STORE_SNAPSHOT_SNAPSHOT_H

#include "engine/store/store_private.h"

enum {
    SNAPSHOT_SENDS_MAX = 2,     /* concurrent outgoing snapshots per replica */
    SNAPSHOT_TIMEOUT_MS = 4000, /* a transfer without progress is abandoned */
    SNAPSHOT_REQUEST_MS = 2000,
};

/* Start sending a snapshot to a member, unless one is in progress. */
void store__snapshot_send(struct replica *r, uint32_t to);
/* Like store__snapshot_send, for a snapshot that reaches at least `index`. If the checkpoint is
 * too old, a new one is requested instead. */
void store__snapshot_send_from(struct replica *r, uint32_t to, uint64_t index);
/* Process the acknowledgment of a chunk. Returns true if the receiver rejected the snapshot. */
TC_MUST_USE bool store__snapshot_acked(struct replica *r, const Tercet__Pb__SnapshotChunk *ack);
/* Return the position at which a snapshot receiver's log should begin. The position is early
 * enough to include the entries needed for archiving and for retries. It is no later than
 * `index`, and no earlier than the start of the local log. */
struct paxos_mark store__snapshot_base(const struct replica *r, uint64_t index);
bool store__snapshot_sends_to(const struct replica *r, uint32_t to);
/* Return the number of snapshots that the replica is sending to the given store. */
uint32_t store__snapshot_sends_into(const struct replica *r, struct tc_slice store_uuid);
/* Get the number of items sent to a member, and the total. Returns false if no transfer is
 * running. */
bool store__snapshot_progress(const struct replica *r, uint32_t to, uint64_t *ret_done,
                              uint64_t *ret_total);
/* Return the lowest log index that an incoming or outgoing snapshot still needs, or UINT64_MAX. */
uint64_t store__snapshot_log_floor(const struct replica *r);
/* Time out stalled transfers, and request a snapshot if the replica is damaged. */
void store__snapshot_tick(struct replica *r, uint64_t now_ns);
void store__snapshot_sends_tick(struct replica *r, uint64_t now_ns);
/* Return the log index of the incoming snapshot, or UINT64_MAX if there is none. */
uint64_t store__snapshot_incoming_floor(const struct replica *r);
/* Restart the log at the B-tree's last applied entry. Use this if the log entries that should have
 * arrived after an installed snapshot are permanently lost (status.tail_missing). Restarting would
 * leave a gap in the archive, so it is allowed only if the cluster has no archive. */
void store__snapshot_cut_off(struct replica *r);
/* Process a received data chunk. */
void store__snapshot_receive(struct replica *r, const Tercet__Pb__SnapshotChunk *chunk);
/* Free all transfers. No job may be running. */
void store__snapshot_free(struct replica *r);
void store__snapshot_sends_drop(struct replica *r);
/* Address a chunk to the member `to` and queue it. */
void store__snapshot_post(struct replica *r, uint32_t to, Tercet__Pb__SnapshotChunk *chunk);

#endif
