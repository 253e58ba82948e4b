#include "core/heal/heal.h"
#include "engine/store/lifecycle/lifecycle.h"
#include "engine/store/replica/aux.h"
#include "engine/store/replica/descriptor.h"
#include "engine/store/replica/replica.h"
#include "engine/store/replica/schema.h"
#include "engine/store/store_import.h"
#include "env/fs.h"

/* Choose a replica id above all ids that the lost replicas had. */
static tc_err new_replica_id(const struct store *s, const struct store_import *in,
                             uint32_t *ret_replica_id) {
    uint32_t highest = paxos_ballot_replica_id(in->at.ballot);
    struct quorum_config none = {.version = 1};
    for (size_t i = 0; i < in->partition->n_members; i++)
        if (in->partition->members[i]->replica_id > highest)
            highest = in->partition->members[i]->replica_id;
    return heal_replica_id(&none, highest + HEAL_RID_SPREAD, s->env.random(s->env.user),
                           ret_replica_id);
}

static uint64_t next_generation(const struct store_import *in) {
    uint64_t used = paxos_ballot_generation(in->at.ballot);
    uint64_t epochs = paxos_generation(in->partition->epoch);
    return (used > epochs ? used : epochs) + 1;
}

/* ---- the B-tree */

static tc_err load_rows(struct lsm_load *load, const struct store_import *in, bool global,
                        struct store_aux *aux, uint64_t *ret_time_ns) {
    struct tc_slice key, value;
    for (;;) {
        tc_err err = in->next(in->user, &key, &value);
        if (err != TC_OK)
            return err == TC_EEND ? TC_OK : err;
        /* A global table needs the time in the stamp, and proves the format level for it. */
        if (tc_slice_eq(key, global_group_key()))
            *ret_time_ns = in->applied_ns;
        store__aux_add(aux, global, key, value);
        TC_TRY(lsm_load_add(load, key, value));
    }
}

static tc_err make_tree(struct replica *r, const struct store_import *in,
                        const struct quorum_config *config) {
    char path[TC_FS_PATH_MAX];
    struct btree_opts opts = store__replica_tree_opts(r, /* create= */ true);
    struct lsm_load *load = NULL;
    struct store_aux aux = {0};
    struct tc_buf blob = {0};
    uint64_t time_ns = 0;
    store__replica_tree_path(r->store, r->group_id, path, sizeof path);
    TC_TRY(lsm_load_begin(r->store->env.fs, path, &opts, &load));
    tc_err err = load_rows(load, in, store__aux_is_global(r), &aux, &time_ns);
    if (err != TC_OK) {
        lsm_load_abort(load);
        return err;
    }
    store__replica_blob(&blob, &in->at, config, &aux, time_ns);
    struct btree_stamp stamp = {.index = in->at.index,
                                .ballot = in->at.ballot,
                                .chain = in->at.chain,
                                .blob = tc_buf_slice(&blob)};
    err = lsm_load_finish(load, &stamp);
    tc_buf_deinit(&blob);
    return err;
}

/* ---- the descriptor */

static void set_member(const struct store *s, Tercet__Pb__Member *m, uint32_t replica_id) {
    tercet__pb__member__init(m);
    m->replica_id = replica_id;
    m->node = (char *)(uintptr_t)s->node;
    m->zone = (char *)(uintptr_t)s->zone;
    m->addr = (char *)(uintptr_t)s->addr;
    m->store_uuid = proto_bytes(tc_slice(s->uuid, STORE_UUID_BYTES));
}

static tc_err write_replica(struct store *s, const struct store_import *in, uint32_t replica_id) {
    Tercet__Pb__CreateReplicaRequest desc = TERCET__PB__CREATE_REPLICA_REQUEST__INIT;
    Tercet__Pb__Partition p = *in->partition;
    Tercet__Pb__Member self, *members[1] = {&self};
    struct quorum_config config = {0};
    struct tc_buf encoded = {0};
    uint64_t generation = next_generation(in);
    if (generation >= PAXOS_GENERATIONS_MAX)
        return TC_ELIMIT;
    set_member(s, &self, replica_id);
    p.members = members;
    p.n_members = 1;
    p.leader_replica_id = 0;
    p.leader_round = 0;
    p.epoch = generation << PAXOS_GENERATION_VERSION_BITS;
    desc.partition = &p;
    desc.replica_id = replica_id;
    desc.table_name = (char *)(uintptr_t)in->table;
    TC_TRY(store__replica_first_config(&desc, &config));
    config.version = generation << PAXOS_GENERATION_VERSION_BITS;
    quorum_encode(&config, &encoded);
    desc.base_config = proto_bytes(tc_buf_slice(&encoded));
    desc.config_version = config.version;
    desc.base_index = in->at.index;
    desc.base_ballot = in->at.ballot;
    desc.base_chain = in->at.chain;
    desc.hlc_ns = in->hlc_ns;
    struct replica *r =
        store__replica_new(s, (Tercet__Pb__CreateReplicaRequest *)proto_dup(&desc.base));
    tc_err err = make_tree(r, in, &config);
    if (err == TC_OK)
        err = store__desc_write(s, r->desc);
    store__replica_free(r);
    tc_buf_deinit(&encoded);
    return err;
}

tc_err store_import(struct store *s, const struct store_import *in) {
    uint32_t replica_id = 0;
    bool live = false;
    Tercet__Pb__CreateReplicaRequest *before = NULL;
    if (in->partition->group_id == 0 || !store__schema_valid(proto_slice(in->partition->schema)))
        return TC_EINVAL;
    tc_err err = store__desc_load(s, in->partition->group_id, &live, &before);
    if (err == TC_OK)
        tercet__pb__create_replica_request__free_unpacked(before, NULL);
    if (err != TC_ENOTFOUND)
        return err == TC_OK ? TC_EEXISTS : err;
    TC_TRY(new_replica_id(s, in, &replica_id));
    return write_replica(s, in, replica_id);
}
