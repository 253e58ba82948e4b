/* Creates replicas on behalf of the control plane, a leader, or a split or merge. A replica starts
 * to run once another thread has made its files durable. */
#include "base/assert.h"
#include "engine/store/cluster/keys.h"
#include "engine/store/lifecycle/lifecycle.h"
#include "engine/store/replica/descriptor.h"
#include "engine/store/replica/replica.h"
#include "engine/store/replica/schema.h"
#include "engine/store/reshape/presplit.h"
#include "engine/store/rollback/rollback.h"
#include "engine/store/runtime/disk.h"
#include "engine/store/snapshot/learner.h"

#include <stdlib.h>

struct creation {
    struct replica *r;
    struct replica *parent; /* NULL unless `r` comes from a split or merge */

    /* The saving thread uses only the following fields. */
    struct tc_fs *fs;
    char tree_path[TC_FS_PATH_MAX];
    struct btree_opts tree_opts;
    struct lsm *tree; /* detached */
};

/* ---- the files */

static tc_err make_tree(void *user) {
    struct creation *c = user;
    TC_TRY(lsm_remove(c->fs, c->tree_path)); /* left by an interrupted creation */
    return c->tree_opts.create ? lsm_open(c->fs, c->tree_path, &c->tree_opts, &c->tree) : TC_OK;
}

static tc_err start_created(struct replica *r) {
    struct store *s = r->store;
    struct btree_stamp stamp = {0};
    if (r->tree) {
        lsm_attach(r->tree, s->trees);
        stamp = lsm_durable_stamp(r->tree);
    }
    TC_TRY(store__replica_start(r, stamp));
    store__desc_set_deleted_id(s, r->group_id, 0);
    store__replica_insert(s, r);
    return TC_OK;
}

/* An I/O error fails the whole store. Otherwise a store without groups, which writes nothing else,
 * would keep reporting that it is healthy. */
static void end_creation(struct store *s, void *user, tc_err err) {
    struct creation *c = user;
    struct replica *r = c->r, *parent = c->parent;
    uint64_t group_id = r->group_id;
    r->tree = c->tree;
    free(c);
    store__desc_remove_creating(r);
    if (err == TC_OK)
        err = start_created(r);
    if (err != TC_OK)
        store__replica_free(r);
    if (parent)
        store__desc_note_result(parent, err);
    else if (err == TC_EIO)
        store__fail_write(s, "a new replica could not be written");
    if (parent && err == TC_OK)
        s->hooks->task_ready(parent, STORE_TASK_APPLY);
    s->hooks->file_saved(s, group_id, err);
}

static void begin_creation(struct replica *r, struct replica *parent) {
    struct store *s = r->store;
    struct creation *c = malloc(sizeof *c);
    TC_ASSERT(c != NULL);
    *c = (struct creation){.r = r, .parent = parent, .fs = s->env.fs};
    r->report.had_leader = true; /* a first election gets as much time as any other */
    store__replica_tree_path(s, r->group_id, c->tree_path, sizeof c->tree_path);
    c->tree_opts = store__replica_tree_opts(r, /* create= */ r->state == REPLICA_OK);
    c->tree_opts.pool = NULL;
    struct store_save save = store__desc_encode(s, r->desc);
    save.r = parent;
    save.low_priority = parent == NULL && !r->desc->learner;
    save.prepare = parent ? NULL : make_tree; /* a child's tree is built from its parents' */
    save.done = end_creation;
    save.user = c;
    store__desc_add_creating(r);
    store__save_begin(s, &save);
}

tc_err store__replica_make_child(struct replica *parent,
                                 Tercet__Pb__CreateReplicaRequest *desc_take, bool may_begin) {
    tc_err err = store__desc_may_change(parent);
    if (err != TC_OK) {
        tercet__pb__create_replica_request__free_unpacked(desc_take, NULL);
        return err;
    }
    struct replica *r = store__replica_new(parent->store, desc_take);
    r->state = REPLICA_BUILDING;
    r->reshape.may_begin = may_begin;
    begin_creation(r, parent);
    return TC_EPENDING;
}

/* ---- requests */

/* A saved descriptor that Paxos rejects would keep the store from starting. */
static bool can_start(const Tercet__Pb__CreateReplicaRequest *req) {
    struct quorum_config config;
    return req->replica_id < QUORUM_RID_MAX && store__replica_first_config(req, &config) == TC_OK &&
           quorum_valid(&config);
}

static tc_err check_create(struct store *s, const Tercet__Pb__CreateReplicaRequest *req) {
    if (req->partition == NULL || !store__desc_valid(req, req->partition->group_id))
        return TC_EINVAL;
    if (store__find(s, req->partition->group_id))
        return TC_EEXISTS;
    if (store__desc_find_creating(s, req->partition->group_id))
        return TC_EPENDING;
    if (s->replica_count + s->descriptors.creating_count >= s->options.replicas_max)
        return TC_ELIMIT;
    if (!store__schema_valid(proto_slice(req->partition->schema)) || !can_start(req))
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

/* Return true if the request is a retry for a learner that already exists. */
static bool is_retry(const struct store *s, const Tercet__Pb__CreateReplicaRequest *req) {
    const struct replica *r =
        req->learner && req->partition ? store__find(s, req->partition->group_id) : NULL;
    return r && r->fence == FENCE_NONE && r->replica_id == req->replica_id && r->desc->learner &&
           r->state == REPLICA_LOG && !r->data.delete_pending;
}

/* A store that was rolled back may have forgotten a whole replica, with its promises, so it takes
 * only new replica ids. The request for one proves that the group has a leader without the old
 * replica, which can then be deleted. */
static tc_err replace_rolled_back(struct store *s, const Tercet__Pb__CreateReplicaRequest *req) {
    struct replica *r = req->partition ? store__find(s, req->partition->group_id) : NULL;
    if (!req->learner)
        return r == NULL && store__rollback_pending(s) ? TC_EBUSY : TC_OK;
    if (r == NULL || r->fence != FENCE_ROLLED_BACK || r->replica_id >= req->replica_id)
        return TC_OK;
    TC_TRY(store__learner_check(s, req));
    return store__replica_delete(r);
}

tc_err store__replica_create(struct store *s, const Tercet__Pb__CreateReplicaRequest *req) {
    if (is_retry(s, req))
        return TC_OK;
    TC_TRY(replace_rolled_back(s, req));
    TC_TRY(check_create(s, req));
    TC_TRY(store__disk_admit_replica(s));
    if (req->replica_id <= store__desc_deleted_id(s, req->partition->group_id))
        return TC_EEXISTS; /* it must not be recreated without its promises */
    TC_TRY(store__keys_admit_replica(s, req->partition->group_id, req->encryption));
    TC_TRY(store__presplit_release(s, req->partition->group_id));
    Tercet__Pb__CreateReplicaRequest desc = *req;
    desc.encryption = NULL;
    struct replica *r =
        store__replica_new(s, (Tercet__Pb__CreateReplicaRequest *)proto_dup(&desc.base));
    r->state = req->learner ? REPLICA_LOG : REPLICA_OK;
    begin_creation(r, /* parent= */ NULL);
    return TC_EPENDING;
}
