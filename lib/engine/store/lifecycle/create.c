/* Creates and deletes replicas on behalf of the control plane, a leader, or a split or merge. */
#include "engine/store/cluster/clock.h"
#include "engine/store/group/group.h"
#include "engine/store/lifecycle/lifecycle.h"
#include "engine/store/replica/replica.h"
#include "engine/store/replica/schema.h"
#include "engine/store/reshape/split.h"
#include "engine/store/rollback/rollback.h"
#include "engine/store/runtime/disk.h"
#include "engine/store/runtime/runtime.h"
#include "engine/store/serve/complete.h"
#include "engine/store/snapshot/learner.h"
#include "env/fs.h"

static void unregister_replica(struct store *s, const struct replica *r) {
    size_t at = 0;
    while (s->replicas[at] != r)
        at++;
    memmove(&s->replicas[at], &s->replicas[at + 1],
            (s->replica_count - at - 1) * sizeof(struct replica *));
    s->replica_count--;
    (void)tc_map_del(&s->by_group_id, tc_map_u64_key(&r->group_id));
}

static tc_err check_create(struct store *s, const Tercet__Pb__CreateReplicaRequest *req) {
    if (req->partition == NULL || !store__replica_desc_valid(req, req->partition->group_id))
        return TC_EINVAL;
    if (store__find(s, req->partition->group_id))
        return TC_EEXISTS;
    if (s->replica_count >= s->options.replicas_max)
        return TC_ELIMIT;
    if (!store__schema_valid(proto_slice(req->partition->schema)))
        return TC_EINVAL;
    if (req->learner)
        return store__learner_check(s, req);
    for (size_t i = 0; i < req->partition->n_members; i++) {
        const Tercet__Pb__Member *m = req->partition->members[i];
        if (m->store_uuid.len != STORE_UUID_BYTES || strlen(m->addr) >= STORE_ADDR_BYTES_MAX)
            return TC_EINVAL;
        if (m->replica_id == req->replica_id &&
            memcmp(m->store_uuid.data, s->uuid, STORE_UUID_BYTES) != 0)
            return TC_EINVAL;
    }
    return TC_OK;
}

/* A replica id that was already used here, or a lower one, must not be recreated without its
 * promises. */
static tc_err check_not_deleted(struct store *s, uint64_t group_id, uint32_t replica_id) {
    bool live = false;
    Tercet__Pb__CreateReplicaRequest *before = NULL;
    tc_err err = store__replica_desc_load(s, group_id, &live, &before);
    if (err == TC_ENOTFOUND)
        return TC_OK;
    TC_TRY(err);
    bool refused = live || before->replica_id >= replica_id;
    tercet__pb__create_replica_request__free_unpacked(before, NULL);
    return refused ? TC_EEXISTS : TC_OK;
}

tc_err store__replica_make_child(struct store *s, Tercet__Pb__CreateReplicaRequest *desc_take,
                                 bool may_begin, struct replica **ret_replica) {
    struct replica *r = store__replica_new(s, desc_take);
    r->state = REPLICA_BUILDING;
    r->reshape.may_begin = may_begin;
    tc_err err = store__replica_desc_save(s, r->desc);
    if (err == TC_OK)
        err = store__replica_start(r, (struct btree_stamp){0});
    if (err != TC_OK) {
        store__replica_free(r);
        return err;
    }
    store__replica_insert(s, r);
    *ret_replica = r;
    return TC_OK;
}

static tc_err make_tree(struct replica *r) {
    char path[TC_FS_PATH_MAX];
    store__replica_tree_path(r->store, r->group_id, path, sizeof path);
    TC_TRY(lsm_remove(r->store->env.fs, path)); /* left by an interrupted creation */
    if (r->desc->learner) {
        r->state = REPLICA_LOG;
        return TC_OK;
    }
    struct btree_opts opts = store__replica_tree_opts(r, /* create= */ true);
    return lsm_open(r->store->env.fs, path, &opts, &r->tree);
}

/* Return true if the request is a retry for a learner that already exists. */
static bool is_retry(const struct store *s, const Tercet__Pb__CreateReplicaRequest *req) {
    const struct replica *r =
        req->learner && req->partition ? store__find(s, req->partition->group_id) : NULL;
    return r && r->fence == FENCE_NONE && r->replica_id == req->replica_id && r->desc->learner &&
           r->state == REPLICA_LOG;
}

/* A store that was rolled back may have forgotten a whole replica, with its promises, so it takes
 * only new replica ids. The request for one proves that the group has a leader without the old
 * replica, which can then be deleted. */
static tc_err replace_rolled_back(struct store *s, const Tercet__Pb__CreateReplicaRequest *req) {
    const struct replica *r = req->partition ? store__find(s, req->partition->group_id) : NULL;
    if (!req->learner)
        return r == NULL && store__rollback_pending(s) ? TC_EBUSY : TC_OK;
    if (r == NULL || r->fence != FENCE_ROLLED_BACK || r->replica_id >= req->replica_id)
        return TC_OK;
    TC_TRY(store__learner_check(s, req));
    return store_delete_replica(s, r->group_id);
}

static tc_err create_replica(struct store *s, const Tercet__Pb__CreateReplicaRequest *req) {
    if (is_retry(s, req))
        return TC_OK;
    TC_TRY(replace_rolled_back(s, req));
    TC_TRY(check_create(s, req));
    TC_TRY(store__disk_admit_replica(s));
    TC_TRY(check_not_deleted(s, req->partition->group_id, req->replica_id));
    struct replica *r =
        store__replica_new(s, (Tercet__Pb__CreateReplicaRequest *)proto_dup(&req->base));
    struct btree_stamp stamp = {0};
    tc_err err = make_tree(r);
    if (err == TC_OK && r->tree)
        stamp = lsm_durable_stamp(r->tree);
    if (err == TC_OK)
        err = store__replica_start(r, stamp);
    if (err == TC_OK)
        err = store__replica_desc_save(s, r->desc);
    if (err != TC_OK) {
        store__replica_free(r);
        return err;
    }
    store__replica_insert(s, r);
    return TC_OK;
}

/* An I/O error here fails the whole store. Otherwise a store without groups, which writes
 * nothing else, would keep reporting that it is healthy. */
static tc_err fail_store_on_io_error(struct store *s, tc_err err, const char *what) {
    if (err != TC_EIO)
        return err;
    store__fail_write(s, what);
    return err;
}

tc_err store_create_replica(struct store *s, const Tercet__Pb__CreateReplicaRequest *req) {
    return fail_store_on_io_error(s, create_replica(s, req), "a new replica could not be written");
}

/* Only deleting the leader removes the partition from memds. Another replica may merely have
 * moved. */
static void push_removed(struct replica *r) {
    if (!store__group_leads(r))
        return;
    Tercet__Pb__PushRequest push = TERCET__PB__PUSH_REQUEST__INIT;
    push.removed_group_ids = &r->group_id;
    push.removed = &r->desc->partition;
    push.n_removed_group_ids = push.n_removed = 1;
    store__push(r->store, &push);
}

tc_err store_delete_replica(struct store *s, uint64_t group_id) {
    struct replica *r = store__find(s, group_id);
    if (r == NULL)
        return TC_ENOTFOUND;
    store__group_flush(r);
    if (r->fence == FENCE_DIVERGED || (r->fence == FENCE_NONE && store__seal_needed(r)))
        return TC_EBUSY;
    r->data.delete_pending = r->jobs_out > 0;
    if (r->data.delete_pending)
        return TC_EBUSY;
    TC_TRY(fail_store_on_io_error(s, store__replica_desc_mark_deleted(s, r->desc),
                                  "the descriptor of a deleted replica could not be written"));
    push_removed(r);
    store__complete_term_ended(r);
    uint64_t lsn = 0;
    tc_err err = wal_forget(s->wal, group_id, &lsn);
    char path[TC_FS_PATH_MAX];
    store__replica_tree_path(r->store, r->group_id, path, sizeof path);
    unregister_replica(s, r);
    lsm_mark_obsolete(r->tree);
    store__replica_free(r);
    if (lsm_remove(s->env.fs, path) != TC_OK)
        TC_TRACE(&s->env.trace, "cannot delete the tree of a deleted replica: %s", path);
    return err == TC_ENOTFOUND ? TC_OK : err;
}

tc_err store_delete_request(struct store *s, const Tercet__Pb__DeleteReplicaRequest *req) {
    const struct replica *r = store__find(s, req->group_id);
    struct tc_slice uuid = proto_slice(req->store_uuid);
    if (r && req->replica_id != 0 && req->replica_id != r->replica_id)
        return TC_ESTALE;
    if (uuid.len > 0 && !tc_slice_eq(uuid, tc_slice(s->uuid, STORE_UUID_BYTES)))
        return TC_ESTALE;
    if (r && req->retired && r->fence == FENCE_NONE && store__seal_unarchived(r))
        return TC_EBUSY;
    return store_delete_replica(s, req->group_id);
}

tc_err store_reinstall(struct store *s, uint64_t group_id) {
    struct replica *r = store__find(s, group_id);
    if (r == NULL)
        return TC_ENOTFOUND;
    if (r->state != REPLICA_OK)
        return TC_EBUSY;
    store__replica_damaged(r, "a reinstall was requested");
    return TC_OK;
}
