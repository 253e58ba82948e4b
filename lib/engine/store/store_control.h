/* The store's control interface: requests from the control plane and from other nodes.
 *
 * store.h includes this file, and the same rules apply: one owner thread makes all calls, inputs
 * are borrowed, and delayed responses are STORE_REPLY effects. All requests are validated and
 * may be retried.
 */
#ifndef TC_ENGINE_STORE_CONTROL_H
#define TC_ENGINE_STORE_CONTROL_H

#include "base/buf.h"
#include "base/err.h"
#include "base/slice.h"

#include "proto/addrbook.pb-c.h"
#include "proto/storage.pb-c.h"

struct store;

/* ---- creating and deleting replicas
 *
 * The calls that return an error save their files on the calling thread, and fail with TC_EBUSY if
 * another thread is saving the same file. A shell that serves requests uses the _async forms. */

/* Durably create a replica, as a member of a new group or as a learner of an existing one.
 *   Errors   TC_EEXISTS  the group is already on this store
 *            TC_EINVAL   replica_id is not a member, or that member is on another store
 *            TC_ELIMIT   too many replicas
 *            TC_EFULL
 *            TC_EIO      the disk has failed, and the process must exit */
TC_MUST_USE tc_err store_create_replica(struct store *s,
                                        const Tercet__Pb__CreateReplicaRequest *req);
/* Like store_delete_replica, but first check the replica id and store UUID in the request. If
 * req->retired is set (the group was split or merged), the call fails with TC_EBUSY until the
 * group's log is archived.
 *   Errors   TC_ESTALE (the id or UUID does not match), and those of store_delete_replica */
TC_MUST_USE tc_err store_delete_request(struct store *s,
                                        const Tercet__Pb__DeleteReplicaRequest *req);
/* Delete a replica and its files.
 *   Errors   TC_ENOTFOUND, TC_EBUSY (still in use: retry), TC_EIO */
TC_MUST_USE tc_err store_delete_replica(struct store *s, uint64_t group_id);
/* Replace the replica's B-tree with a snapshot from another replica. The log and promises are
 * kept.
 *   Errors   TC_ENOTFOUND, TC_EBUSY */
TC_MUST_USE tc_err store_reinstall(struct store *s, uint64_t group_id);
/* Durably save the directory of nodes.
 *   Errors   TC_ESTALE (the saved one is newer), TC_EINVAL, TC_EIO, TC_EFULL */
TC_MUST_USE tc_err store_set_directory(struct store *s, const Tercet__Pb__Directory *directory);
/* These forms do not block. The result is a STORE_REPLY effect with this token and no payload.
 *   Errors   also TC_EBUSY (STORE_CONTROLS_MAX requests are waiting) */
void store_create_replica_async(struct store *s, uint64_t token,
                                const Tercet__Pb__CreateReplicaRequest *req);
void store_delete_request_async(struct store *s, uint64_t token,
                                const Tercet__Pb__DeleteReplicaRequest *req);
void store_set_directory_async(struct store *s, uint64_t token,
                               const Tercet__Pb__Directory *directory);

/* ---- members of a group */

/* Move a replica, heal a log replica, or transfer the leadership. Each request must be sent to
 * the leader. Each function appends a packed ChangeReplicaReply to `out`, even when it returns
 * TC_ENOTLEADER.
 *   Errors   TC_ENOTLEADER, TC_ENOTFOUND (group or member), TC_EINVAL
 *            TC_EBUSY   move: another change is in progress, or a member is unreachable
 *            TC_ELIMIT  move: too many members, or the replica ids are exhausted */
TC_MUST_USE tc_err store_change_replica(struct store *s,
                                        const Tercet__Pb__ChangeReplicaRequest *req,
                                        struct tc_buf *out);
TC_MUST_USE tc_err store_heal_replica(struct store *s, const Tercet__Pb__HealReplicaRequest *req,
                                      struct tc_buf *out);
TC_MUST_USE tc_err store_transfer(struct store *s, const Tercet__Pb__TransferRequest *req,
                                  struct tc_buf *out);
/* Check whether a replica is alive. The response (a packed ReplicaAliveReply) is an effect with
 * this token, queued now or later. */
void store_replica_alive(struct store *s, uint64_t token,
                         const Tercet__Pb__ReplicaAliveRequest *req);
/* Append the packed Partition of a group, as applied by the local replica.
 *   Errors   TC_ENOTFOUND */
TC_MUST_USE tc_err store_get_partition(struct store *s, uint64_t group_id, struct tc_buf *out);
/* Recover a group that has permanently lost its quorum (docs/internals/protocols/recover.md).
 * Reports what the local replica holds and, if `req` lists lost members, continues without those
 * members. If req->accept_rollback is set, the call removes all fences instead
 * (rollback/rollback.h). The call is idempotent. On TC_OK, it appends the packed RecoverReply to
 * `out`.
 *   Errors   TC_ENOTFOUND, and those listed in proto/storage.proto */
TC_MUST_USE tc_err store_recover(struct store *s, const Tercet__Pb__RecoverRequest *req,
                                 struct tc_buf *out);
/* Report the response or error for the STORE_CALL effect with this token. */
void store_call_done(struct store *s, uint64_t token, tc_err err, struct tc_slice payload);
/* ---- information about this node */

/* Append the packed AddressBook of all known stores. If the query comes from another store, also
 * record that store's address. */
void store_addresses(struct store *s, const Tercet__Pb__AddressBook *asked, struct tc_buf *out);

/* Append the packed NodeInfoReply. The replicas are omitted if their digest equals the one in the
 * request, where 0 means that the caller has no digest yet. The request may instead ask for
 * the census, or for the replicas of some groups. */
void store_node_info_request(struct store *s, const Tercet__Pb__NodeInfoRequest *req,
                             struct tc_buf *out);
void store_node_info(struct store *s, uint64_t known_digest, struct tc_buf *out);
/* Append the packed SystemChangesReply.
 *   Errors   those of a consistent read of the system group, such as TC_ENOTLEADER */
TC_MUST_USE tc_err store_system_changes(struct store *s,
                                        const Tercet__Pb__SystemChangesRequest *req,
                                        struct tc_buf *out);
/* Append a JSON object with the node and its replicas, for the admin endpoint. */
void store_status_json(struct store *s, struct tc_buf *out);

/* ---- scrubs and bulk loads */

/* Log a scrub marker. The response is an effect with this token (a packed ScrubMarkReply).
 * Unless `unhurried` is set, the marker is archived without delay. */
void store_scrub_mark(struct store *s, uint64_t token, uint64_t group_id, bool unhurried);
/* Bulk-load at most STORE_FILL_MAX items of a new table in one entry. The response is a
 * FillReply. Every item is stored, even beyond the item collection limit. An item that is not
 * valid for an index is left out of that index.
 *   Errors   TC_EBUSY   the node is busy with other work
 *            TC_ELIMIT  too large for one entry
 *            TC_ENOTFOUND, TC_EINVAL, and those of a write except TC_ETHROTTLED */
void store_fill(struct store *s, uint64_t token, const Tercet__Pb__FillRequest *req);
/* Respond with the FillChecksumReply for one page of the group's items.
 *   Errors   TC_ENOTFOUND; TC_EMOVED  the log is sealed; those of a strongly consistent read */
void store_fill_checksum(struct store *s, uint64_t token,
                         const Tercet__Pb__FillChecksumRequest *req);
/* Append the packed ScrubVectorReply: the replica's checksums at the scrub marker with the log
 * index `index`.
 *   Errors   TC_ENOTFOUND  no such group, or no checksums are stored for that log index
 *            TC_EBUSY      the log is not applied up to `index` yet */
TC_MUST_USE tc_err store_scrub_vector(struct store *s, uint64_t group_id, uint64_t index,
                                      struct tc_buf *out);
/* Verify every live page in a worker job. The response is an effect (a packed ScrubPagesReply). */
void store_scrub_pages(struct store *s, uint64_t token, uint64_t group_id);
/* Respond with a ScrubBucketReply. The scan pauses, and the reply has the index at its end. Keys
 * that are written in the meantime may be listed as they were before.
 *   Errors   TC_ENOTFOUND, TC_EINVAL (bucket), TC_ECORRUPT, TC_EIO, TC_EBUSY */
void store_scrub_bucket(struct store *s, uint64_t token, const Tercet__Pb__ScrubBucketRequest *req);
/* Respond with a ScrubRowsReply. Errors: TC_ENOTFOUND, TC_ECORRUPT, TC_EIO, TC_EBUSY. */
void store_scrub_rows(struct store *s, uint64_t token, const Tercet__Pb__ScrubRowsRequest *req);

/* Respond with the ScrubIndexReply for one page. A group of a table returns the checksums of
 * the rows that a global index should have. A group of an index returns the checksums of the
 * rows that the index actually has.
 *   Errors   TC_ENOTFOUND; TC_EINVAL (no such index, or no schema)
 *            TC_EBUSY  not the leader, the log is sealed, or the disk is too slow */
void store_scrub_index(struct store *s, uint64_t token, const Tercet__Pb__ScrubIndexRequest *req);

/* ---- splits and merges */

/* Split a group that this node leads. The call is idempotent. It appends the packed SplitReply
 * to `out` when it returns TC_OK or TC_ENOTLEADER.
 *   Errors   TC_ENOTFOUND   the group is not on this store
 *            TC_ENOTLEADER  reply.moved has a leader hint
 *            TC_EINVAL      the key is outside the group's range, or the group ids are invalid
 *            TC_EEXISTS     the group is already split differently, or a child's id was used
 *            TC_EBUSY       retry later: members are changing, or the split is being prepared */
TC_MUST_USE tc_err store_split(struct store *s, const Tercet__Pb__SplitRequest *req,
                               struct tc_buf *out);

/* Merge two adjacent groups (docs/internals/protocols/merge.md): call store_seal for the right-hand
 * group, then store_merge for the left-hand group. Both are idempotent, and append their packed
 * reply to `out` when they return TC_OK or TC_ENOTLEADER.
 *   Errors   TC_ENOTFOUND    the group is not on this store
 *            TC_ENOTLEADER   reply.moved has a leader hint
 *            TC_EINVAL       the groups are not adjacent, or the group ids are invalid
 *            TC_EEXISTS      already split, sealed or merged differently, or merged_group_id was
 *              used
 *            TC_EBUSY        retry later: members are changing, a member is a log replica, a
 *              checkpoint is needed first, or the right group is not sealed yet
 *            TC_ENOTALIGNED  the groups are on different stores: move a replica or a leadership */
TC_MUST_USE tc_err store_seal(struct store *s, const Tercet__Pb__SealRequest *req,
                              struct tc_buf *out);
TC_MUST_USE tc_err store_merge(struct store *s, const Tercet__Pb__MergeRequest *req,
                               struct tc_buf *out);

/* ---- a table's schema */

/* Activate a schema in a group that this node leads. The schema defines the indexes and TTL
 * (docs/internals/protocols/index.md). The call is idempotent. It appends the packed
 * SetSchemaReply to `out` when it returns TC_OK or TC_ENOTLEADER.
 *   Errors   TC_ENOTFOUND   the group is not on this store
 *            TC_ENOTLEADER  reply.moved has a leader hint
 *            TC_EINVAL      the schema is invalid
 *            TC_EBUSY       retry later: the change is still pending, or members are changing
 *            TC_EMOVED      the log is sealed: send the request to the children */
TC_MUST_USE tc_err store_set_schema(struct store *s, const Tercet__Pb__SetSchemaRequest *req,
                                    struct tc_buf *out);

/* ---- draining */

/* Transfer all leaderships to reachable replicas. Returns true when this node leads no group,
 * and each successor has either been heard from or has had one lease period to take over. Repeat
 * the call after later ticks until it returns true or the caller times out. */
bool store_drain(struct store *s);

#endif
