/* Maintains this store's own history, and fences replicas that must not vote because a data
 * directory was replaced by an old copy (docs/internals/protocols/rollback.md).
 *
 * A fenced replica sends and receives no replication messages and serves no requests. A replica
 * that was rolled back counts as absent, so the leader of its group replaces it under a new replica
 * id, as after a lost disk. A replica of a diverged group is kept until an operator decides.
 *
 * The file `history` keeps the history and the list of fenced replicas.
 */
#ifndef TC_ENGINE_STORE_ROLLBACK_ROLLBACK_H
#define TC_ENGINE_STORE_ROLLBACK_ROLLBACK_H

#include "engine/store/rollback/history.h"
#include "engine/store/runtime/call.h"
#include "engine/store/store_private.h"

/* Load the file `history` and restore the fences. Call this after opening the log and the replicas.
 *   Errors   TC_EIO */
TC_MUST_USE tc_err store__rollback_open(struct store *s);
void store__rollback_close(struct store *s);
void store__rollback_tick(struct store *s, uint64_t now_ns);

/* This store's history up to the durable end of its log. */
const struct history *store__rollback_history(struct store *s);
/* Check `reported`, which is a peer's record of this store's history. If it shows that this
 * store was rolled back, fence all replicas. */
void store__rollback_check(struct store *s, const struct history *reported);
/* Fence the groups that have a member on `store`. Call this when that store has diverged: two
 * copies of its data directory have each written to their logs. */
void store__rollback_diverged(struct store *s, const uint8_t *store);
/* Remove all fences, at an operator's request.
 *   Errors   TC_EIO  the change could not be saved; the store has failed */
TC_MUST_USE tc_err store__rollback_accept(struct store *s);
/* Return true if `r`'s group may have diverged and the archive may hold the other side's writes.
 * That is the case if the store has learned of a divergence, and the archive has accepted no new
 * entry from this log since then. */
bool store__rollback_doubts_archive(const struct replica *r);
/* Return true if any replica is still fenced because this store was rolled back. */
bool store__rollback_pending(const struct store *s);

/* The rolled-back replica `r` has asked the other members' stores whether they still hold its
 * group. Process one of their responses. If none of them holds the group, the group was deleted or
 * has moved, and `r` is deleted too. */
void store__rollback_member_responded(struct replica *r, uint32_t replica_id,
                                      struct tc_slice reply);
/* Return true if the report must be ignored, and the archiver asked again. It would release a group
 * that is behind the archive, but may come from an outdated cache. */
bool store__rollback_doubts_end(struct replica *r, const Tercet__Pb__SegmentReply *reply);
/* Process the archiver's report of where the archive of `r`'s group ends. */
void store__rollback_archive_end(struct replica *r, const Tercet__Pb__SegmentReply *reply);
/* Call this before each Paxos step of `r`. It keeps `r` from campaigning while this store or
 * a peer may be an old copy (hold.h). */
void store__rollback_before_step(struct replica *r);
/* Add `r` to the statistics in `w` if it is fenced, or if its group lacks entries that the archive
 * has. */
void store__rollback_watch(struct replica *r, struct store_watch *w);

#endif
