#include "engine/store/group/replication.h"

#include "base/assert.h"
#include "engine/store/replica/aux.h"
#include "engine/store/replica/read.h"
#include "engine/store/replica/replica.h"

/* ---- the cache */

void store__replication_forget(struct replica *r) {
    r->group.replication.loaded = false;
    r->group.replication.row = (struct global_group){0};
}

void store__replication_set(struct replica *r, struct tc_slice value) {
    struct replica_replication *c = &r->group.replication;
    c->loaded = global_group_decode(value, &c->row) == TC_OK;
}

tc_err store__replication_load(struct replica *r) {
    struct tc_slice value = TC_SLICE_EMPTY;
    if (r->state != REPLICA_OK)
        return TC_EUNAVAILABLE;
    if (r->group.replication.loaded)
        return TC_OK;
    if (r->data.aux.count > 0 && !store__aux_is_global(r))
        TC_TRY(store__read_applied(r, global_group_key(), &value));
    store__replication_set(r, value);
    return r->group.replication.loaded ? TC_OK : TC_EUNAVAILABLE;
}

/* ---- the replication row */

uint64_t store__replication_generation(const struct replica *r) {
    return paxos_generation(paxos_config(r->paxos)->version);
}

static bool find_pending(const struct replica *r, struct store_overlay_hit *ret_hit) {
    return r->group.replication.proposed_index > r->data.applied.index &&
           store_overlay_get(&r->data.overlay, global_group_key(), ret_hit);
}

uint64_t store__replication_pending_index(const struct replica *r) {
    struct store_overlay_hit hit;
    return find_pending(r, &hit) ? hit.index : 0;
}

static bool was_recovered(const struct replica *r) {
    const struct global_group *row = &r->group.replication.row;
    return row->phase != GLOBAL_REGIONAL && row->generation != store__replication_generation(r);
}

/* A stamp from below format level 3 has no time, but the descriptor has a bound. */
struct global_group store__replication_applied(const struct replica *r) {
    TC_ASSERT(store__replication_is_loaded(r));
    struct global_group row = r->group.replication.row;
    const uint64_t applied_ns = r->group.time.applied_ns;
    if (was_recovered(r))
        global_group_recover(&row, store__replication_generation(r),
                             applied_ns ? applied_ns : r->desc->hlc_ns);
    return row;
}

struct global_group store__replication_newest(const struct replica *r) {
    struct store_overlay_hit hit;
    struct global_group row;
    if (!find_pending(r, &hit))
        return store__replication_applied(r);
    tc_err err = global_group_decode(hit.item, &row);
    TC_ASSERT(err == TC_OK);
    return row;
}

bool store__replication_holds_log(const struct replica *r) {
    if (!store__replication_is_loaded(r))
        return store__replication_generation(r) != 0;
    return was_recovered(r) && !r->group.replication.proposing &&
           store__replication_pending_index(r) == 0;
}

/* ---- version rows */

tc_err store__replication_read_version(struct replica *r, struct tc_slice item_key,
                                       struct global_version *ret_version, uint64_t *ret_index) {
    struct tc_buf key = {0};
    struct tc_slice value = TC_SLICE_EMPTY;
    global_version_key(item_key, &key);
    tc_err err = ret_index ? store__read_latest(r, tc_buf_slice(&key), &value, ret_index)
                           : store__read_applied(r, tc_buf_slice(&key), &value);
    tc_buf_deinit(&key);
    TC_TRY(err);
    err = global_version_decode(value, ret_version);
    store__replica_note_read(r, err);
    return err;
}

tc_err store__replication_put_version(struct replica *r, struct tc_slice item_key,
                                      struct global_version version,
                                      struct entry_mutation *ret_mutation) {
    struct tc_buf bytes = {0};
    global_version_key(item_key, &bytes);
    const size_t key_bytes = bytes.len;
    if (version.time_ns != 0)
        global_version_encode(version, &bytes);
    const struct tc_slice row = tc_arena_dup(&r->store->scratch, tc_buf_slice(&bytes));
    tc_buf_deinit(&bytes);
    if (row.data == NULL)
        return TC_ENOMEM;
    *ret_mutation = (struct entry_mutation){.op = version.time_ns ? ENTRY_PUT : ENTRY_DELETE,
                                            .key = tc_slice(row.data, key_bytes),
                                            .item = tc_slice_from(row, key_bytes)};
    return TC_OK;
}

tc_err store__versioning_read(struct replica *r, struct tc_slice item_key,
                              struct store_versioning *v) {
    uint64_t index = 0; /* no response depends on the version */
    if (store__replication_is_absent(r))
        return TC_OK;
    TC_TRY(store__replication_load(r));
    if (store__replication_newest(r).phase == GLOBAL_REGIONAL)
        return TC_OK;
    return store__replication_read_version(r, item_key, &v->stored, &index);
}

tc_err store__versioning_decide(struct replica *r, const struct entry_mutation *write,
                                struct tc_slice old_item, uint64_t entry_ns,
                                struct store_versioning *v) {
    if (store__replication_is_absent(r))
        return TC_OK;
    const struct global_group row = store__replication_newest(r);
    if (!global_write_is_versioned(&row, old_item, write->item))
        return TC_OK;
    v->count = 1;
    return store__replication_put_version(
        r, write->key, global_write_version(&row, entry_ns, v->stored), &v->mutation);
}
