/* A replica's files on disk, and the handling of a damaged B-tree.
 *
 * A replica's files are in the store's directory, and are named after the group id in hex.
 * replica-<group_id>.tree is the B-tree, and the names of its sorted runs extend that name
 * (engine/lsm/lsm.h). See descriptor.h for the descriptor.
 */
#ifndef TC_ENGINE_STORE_REPLICA_REPLICA_H
#define TC_ENGINE_STORE_REPLICA_REPLICA_H

#include "engine/store/store_private.h"

enum {
    STORE_SYSTEM_GID = 1,
};

/* Get the configuration at the start of the replica's log.
 *   Errors   TC_EINVAL, TC_ECORRUPT */
TC_MUST_USE tc_err store__replica_first_config(const Tercet__Pb__CreateReplicaRequest *desc,
                                               struct quorum_config *ret_config);
/* Request a snapshot for a replica that has no B-tree yet. This is not counted as damage. */
void store__replica_request_snapshot(struct replica *r, const char *why);
/* Request a snapshot for a child whose B-tree ends before its log begins. This is not damage. */
void store__replica_outdated(struct replica *r);
/* Mark the B-tree as damaged. The replica stops serving and leading, and requests a snapshot. */
void store__replica_damaged(struct replica *r, const char *why);
/* Like store__replica_damaged, for a read that failed with `err`. TC_EKEY is not damage and stops
 * the store instead, so that the files stay as they are. */
void store__replica_read_failed(struct replica *r, tc_err err, const char *why);
/* Call store__replica_read_failed if a read returned TC_ECORRUPT, TC_EIO or TC_EKEY. */
void store__replica_note_read(struct replica *r, tc_err err);
/* Return a description of the replica's state for operators. */
const char *store__replica_state_text(const struct replica *r);
/* Log one line about the replica through store_env.notice. `bad` may be NULL. */
void store__replica_notice(const struct replica *r, const char *why,
                           const struct btree_damage *bad);
/* Encode the data that the store keeps in a B-tree's stamp (the blob; see
 * docs/internals/formats/store.md). It holds the position at which the log begins after a snapshot
 * was installed, the configuration, the counts of auxiliary rows, and the hybrid time. A time other
 * than 0 needs format level 3 (store__hybrid_time_for_stamp). */
void store__replica_blob(struct tc_buf *out, const struct paxos_mark *base,
                         const struct quorum_config *config, const struct store_aux *aux,
                         uint64_t time_ns);
/* Return the hybrid time in a stamp's blob, or 0 if it has none. */
uint64_t store__replica_blob_time(struct tc_slice blob);
TC_MUST_USE tc_err store__replica_blob_decode(struct tc_slice blob, struct paxos_mark *ret_base,
                                              struct quorum_config *ret_config,
                                              struct store_aux *ret_aux);
void store__replica_tree_path(const struct store *s, uint64_t group_id, char *path, size_t cap);
struct btree_opts store__replica_tree_opts(const struct replica *r, bool create);
struct btree_keys store__tree_keys(const struct store *s);
/* Replace a heap-allocated bytes field of a descriptor with a copy of `from`. */
void store__set_bytes(ProtobufCBinaryData *to, struct tc_slice from);

#endif
