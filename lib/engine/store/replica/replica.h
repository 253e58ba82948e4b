/* store__replica: life of one replica, from its descriptor on disk to its removal.
 *
 * Files in the store's directory, by group id in hex: replica-<group_id>.desc (u8 state: 1 live, 2
 * gone; then a packed CreateReplicaRequest) and replica-<group_id>.tree. A descriptor of a gone
 * replica stays, because a replica_id must never come back without the promises it made.
 */
#ifndef TC_ENGINE_STORE_REPLICA_REPLICA_H
#define TC_ENGINE_STORE_REPLICA_REPLICA_H

#include "engine/store/store_private.h"

enum {
    STORE_SYSTEM_GID = 1,
};

/* The descriptor of a group, live or gone.
 *   Errors   TC_ENOTFOUND, TC_ECORRUPT, TC_EIO */
TC_MUST_USE tc_err store__replica_desc_load(struct store *s, uint64_t group_id, bool *ret_live,
                                            Tercet__Pb__CreateReplicaRequest **ret_desc);
/* No replica of the group is on disk here, as far as anybody can tell. */
bool store__replica_is_free(struct store *s, uint64_t group_id);
/* Write a live replica's descriptor. Errors: TC_EIO, TC_EFULL: the old or the new one is there. */
TC_MUST_USE tc_err store__replica_desc_save(struct store *s,
                                            const Tercet__Pb__CreateReplicaRequest *desc);
/* ... of one that is deleted and must not come back empty. */
TC_MUST_USE tc_err store__replica_desc_mark_deleted(struct store *s,
                                                    const Tercet__Pb__CreateReplicaRequest *desc);
bool store__replica_desc_valid(const Tercet__Pb__CreateReplicaRequest *desc, uint64_t group_id);
/* The configuration at the place where its log began. Errors: TC_EINVAL, TC_ECORRUPT. */
TC_MUST_USE tc_err store__replica_first_config(const Tercet__Pb__CreateReplicaRequest *desc,
                                               struct quorum_config *ret_config);
/* There is no B-tree yet, as is to be expected: ask for a snapshot. */
void store__replica_request_snapshot(struct replica *r, const char *why);
/* The B-tree is not to be trusted any more: stop serving and leading, and ask for a snapshot. */
void store__replica_damaged(struct replica *r, const char *why);
/* What a read of its B-tree answered: a page that is damaged or not given makes it a damaged one.
 */
void store__replica_note_read(struct replica *r, tc_err err);
/* How it is, for people. */
const char *store__replica_state_text(const struct replica *r);
/* One line for the operator, through store_env.notice; bad may be NULL. */
void store__replica_notice(const struct replica *r, const char *why,
                           const struct btree_damage *bad);
/* Encode the blob of a B-tree's stamp (docs/internals/formats/store.md): where an installed
 * snapshot's log begins, the configuration, the counts of auxiliary rows, and the hybrid time. A
 * time other than 0 needs format level 3 (store__hybrid_time_for_stamp). */
void store__replica_blob(struct tc_buf *out, const struct paxos_mark *base,
                         const struct quorum_config *config, const struct store_aux *aux,
                         uint64_t time_ns);
/* Return the hybrid time in a blob, or 0 if it has none. */
uint64_t store__replica_blob_time(struct tc_slice blob);
TC_MUST_USE tc_err store__replica_blob_decode(struct tc_slice blob, struct paxos_mark *ret_base,
                                              struct quorum_config *ret_config,
                                              struct store_aux *ret_aux);
void store__replica_tree_path(const struct store *s, uint64_t group_id, char *path, size_t cap);
struct btree_opts store__replica_tree_opts(const struct replica *r, bool create);
/* Replace a heap-allocated bytes field of a descriptor with a copy of `from`. */
void store__set_bytes(ProtobufCBinaryData *to, struct tc_slice from);

#endif
