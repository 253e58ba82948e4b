/* Splits a group: applies SPLIT entries, and serves the requests for them. */
#include "engine/store/reshape/split.h"

#include "base/mutant.h"
#include "core/cluster/format_levels.h"
#include "core/entry/entry.h"
#include "core/index/index.h"
#include "core/key/key.h"
#include "engine/archive/segment.h"
#include "engine/store/cluster/directory.h"
#include "engine/store/group/group.h"
#include "engine/store/group/hybrid_time.h"
#include "engine/store/group/seal.h"
#include "engine/store/replica/aux.h"
#include "engine/store/replica/replica.h"
#include "engine/store/replica/schema.h"
#include "engine/store/reshape/presplit.h"

#include <inttypes.h>

static Tercet__Pb__CreateReplicaRequest *half_desc(struct replica *r, const struct paxos_entry *e,
                                                   const struct entry_split *split, int side) {
    struct paxos_mark at = {e->index, e->ballot, e->chain};
    struct paxos_mark base = paxos_child_base(&at, split->group_ids[side]);
    Tercet__Pb__CreateReplicaRequest *d =
        store__split_child_desc(r, e, split->group_ids[side], &base);
    store__set_bytes(side == 0 ? &d->partition->end : &d->partition->start, split->key);
    d->hlc_ns = split->hlc_ns;
    return d;
}

static tc_err make_child(struct replica *r, const struct paxos_entry *e,
                         const struct entry_split *split, int side) {
    struct replica *child = NULL;
    tc_err err = store__split_child_known(r->store, split->group_ids[side], &child);
    if (err == TC_ENOTFOUND)
        err = r->store->hooks->create_child(r, half_desc(r, e, split, side),
                                            store__seal_is_live(r, e));
    if (err == TC_OK && child)
        store__split_inherit(child, r, NULL);
    return err;
}

static tc_err make_children(struct replica *r, const struct paxos_entry *e,
                            const struct entry_split *split) {
    tc_err left_err = make_child(r, e, split, 0); /* both descriptors are saved concurrently */
    TC_TRY(make_child(r, e, split, 1));
    TC_TRY(left_err);
    r->group.seal = store__seal_new(PAXOS_SPLIT, e);
    r->group.seal->hlc_ns = split->hlc_ns;
    r->group.seal->group_ids[0] = split->group_ids[0];
    r->group.seal->group_ids[1] = split->group_ids[1];
    tc_buf_append_slice(&r->group.seal->key, split->key);
    r->archive.urgent_index = e->index;
    if (r->status.role == PAXOS_LEADER)
        TC_TRACE(&r->store->env.trace,
                 "g%" PRIu64 " split at %" PRIu64 " -> g%" PRIu64 " and g%" PRIu64, r->group_id,
                 e->index, split->group_ids[0], split->group_ids[1]);
    return TC_OK;
}

/* A child that is not on this store counts as built. */
static bool is_built(const struct replica *r, int side) {
    const struct replica *child = store__find(r->store, r->group.seal->group_ids[side]);
    return child == NULL || child->state != REPLICA_BUILDING;
}

/* Give each child its presplit half if there is one, or build it from the checkpoint just before
 * the SPLIT. */
static void build_children(struct replica *r) {
    bool reached = r->data.checkpoint.durable + 1 == r->group.seal->at.index ||
                   (TC_MUTANT("split-from-old-checkpoint") && r->data.checkpoint.durable > 0);
    for (int side = 0; side < 2; side++) {
        struct replica *child = store__find(r->store, r->group.seal->group_ids[side]);
        if (is_built(r, side) || child->reshape.building || store__presplit_give(r, child) ||
            !reached)
            continue;
        r->group.seal->retry_ns = store__now_ns(r->store) + STORE_BUILD_RETRY_NS;
        store__split_build(child, r, NULL);
    }
}

tc_err store__split_apply(struct replica *r, const struct paxos_entry *e, struct tc_slice body) {
    struct entry_split split;
    TC_TRY(entry_split_decode(body, &split));
    if (r->group.seal == NULL)
        TC_TRY(make_children(r, e, &split));
    if (!is_built(r, 0) || !is_built(r, 1)) {
        build_children(r);
        return TC_EBUSY;
    }
    TC_TRACE(&r->store->env.trace, "g%" PRIu64 " both children are durable here", r->group_id);
    return TC_OK;
}

/* ---- requests */

static Tercet__Pb__SplitState state_of(const struct replica *r) {
    if (store__seal_type(r) != PAXOS_SPLIT)
        return TERCET__PB__SPLIT_STATE__SPLIT_NONE;
    if (r->group.seal == NULL)
        return TERCET__PB__SPLIT_STATE__SPLIT_PROPOSED;
    return r->group.seal->done ? TERCET__PB__SPLIT_STATE__SPLIT_DONE
                               : TERCET__PB__SPLIT_STATE__SPLIT_MADE;
}

bool store__split_fill(struct replica *r, Tercet__Pb__SplitReply *reply,
                       Tercet__Pb__Partition *children[2]) {
    tercet__pb__split_reply__init(reply);
    reply->state = state_of(r);
    reply->children = children;
    if (reply->state == TERCET__PB__SPLIT_STATE__SPLIT_NONE)
        return false;
    reply->index = r->group.seal ? r->group.seal->at.index : r->status.seal_index;
    for (int side = 0; r->group.seal && side < 2; side++) {
        struct replica *child = store__find(r->store, r->group.seal->group_ids[side]);
        if (child)
            children[reply->n_children++] = store__group_partition(child);
    }
    return true;
}

/* Return the actual split key for a requested one. An item collection must stay together with
 * its local index rows and its size row, so such a table is split only between hashes. */
static struct tc_slice split_point(const struct replica *r, struct tc_slice key) {
    bool whole = store__schema_splits_at_hashes(r) && key.len > STORE_KEY_HASH_BYTES;
    return whole ? tc_slice(key.data, STORE_KEY_HASH_BYTES) : key;
}

size_t store__split_key_bytes_max(const struct replica *r) {
    if (store__schema_splits_at_hashes(r))
        return STORE_KEY_HASH_BYTES;
    if (store__directory_level(r->store) < FORMAT_LEVEL_LONG_KEYS)
        return ARCHIVE_SHORT_KEY_BYTES_MAX;
    return store__aux_is_global(r) ? (size_t)INDEX_KEY_BYTES_MAX : (size_t)KEY_BYTES_MAX;
}

static tc_err check_split(struct replica *r, const Tercet__Pb__SplitRequest *req) {
    const Tercet__Pb__Partition *p = r->desc->partition;
    struct tc_slice key = split_point(r, proto_slice(req->key));
    bool group_ids =
        req->left_group_id && req->right_group_id && req->left_group_id != req->right_group_id;
    if (!group_ids || key.len == 0 || key.len > store__split_key_bytes_max(r) ||
        tc_slice_cmp(key, proto_slice(p->start)) <= 0 ||
        !key_in_range(key, proto_slice(p->start), proto_slice(p->end)) ||
        r->group_id == STORE_SYSTEM_GID)
        return TC_EINVAL;
    TC_TRY(store__seal_group_id_free(r->store, req->left_group_id));
    return store__seal_group_id_free(r->store, req->right_group_id);
}

static tc_err propose_split(struct replica *r, const Tercet__Pb__SplitRequest *req) {
    const uint64_t group_ids[2] = {req->left_group_id, req->right_group_id};
    TC_TRY(store__presplit_prepare_all(r, split_point(r, proto_slice(req->key)), group_ids));
    struct entry_split split = {.hlc_ns = store__hybrid_time_next(r),
                                .group_ids = {req->left_group_id, req->right_group_id},
                                .key = split_point(r, proto_slice(req->key))};
    struct tc_buf body = {0};
    entry_split_encode(&split, &body);
    tc_err err = store__seal_propose(r, PAXOS_SPLIT, tc_buf_slice(&body));
    tc_buf_deinit(&body);
    return err;
}

static tc_err begin_split(struct replica *r, const Tercet__Pb__SplitRequest *req) {
    if (r->status.seal_index && store__seal_type(r) != PAXOS_SPLIT)
        return TC_EEXISTS;
    if (r->group.seal) {
        bool same = r->group.seal->group_ids[0] == req->left_group_id &&
                    r->group.seal->group_ids[1] == req->right_group_id;
        return same ? TC_OK : TC_EEXISTS;
    }
    TC_TRY(store__seal_may_begin(r));
    if (r->status.seal_index)
        return TC_OK;
    TC_TRY(check_split(r, req));
    return propose_split(r, req);
}

/* Prepare a split that the leader is about to propose. */
static tc_err prepare_split(struct replica *r, const Tercet__Pb__SplitRequest *req) {
    const uint64_t group_ids[2] = {req->left_group_id, req->right_group_id};
    TC_TRY(check_split(r, req));
    return store__presplit_prepare(r, split_point(r, proto_slice(req->key)), group_ids);
}

tc_err store_split(struct store *s, const Tercet__Pb__SplitRequest *req, struct tc_buf *out) {
    struct replica *r = store__find(s, req->group_id);
    Tercet__Pb__Partition *children[2];
    Tercet__Pb__SplitReply reply;
    if (r == NULL || r->paxos == NULL)
        return TC_ENOTFOUND;
    if (req->ahead)
        return prepare_split(r, req);
    tc_err err = begin_split(r, req);
    if (err != TC_OK && err != TC_ENOTLEADER)
        return err;
    (void)store__split_fill(r, &reply, children);
    reply.moved = store__group_partition(r);
    proto_append(out, &reply.base);
    return err;
}
