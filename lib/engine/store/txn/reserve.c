/* Reserves room in an item collection for its prepared items, whose commit cannot be rejected.
 * The reservation is computed from the locks, and only for collections that are nearly full. */
#include "base/mutant.h"
#include "core/key/key.h"
#include "engine/store/replica/read.h"
#include "engine/store/request/derive.h"
#include "engine/store/txn/txn.h"

enum {
    GROWTH_BYTES_MAX = (1 + INDEX_LOCAL_MAX) * (512 << 10), /* of an item with its local rows */
};

/* Read the key's lock row. The value is empty if there is none. */
static tc_err read_lock(struct replica *r, const struct txn_entry *e, struct tc_slice key,
                        struct tc_slice *ret_value, uint64_t *ret_index) {
    struct tc_buf row = {0};
    index_lock_key(key, &row);
    tc_err err = store__read_latest(r, tc_buf_slice(&row), ret_value, ret_index);
    for (size_t i = 0; e && i < e->count; i++)
        if (tc_slice_eq(e->m[i].key, tc_buf_slice(&row)))
            *ret_value = e->m[i].item;
    tc_buf_deinit(&row);
    return err;
}

/* An item that will shrink frees no room until it is committed. */
static tc_err reserve_item(struct replica *r, const struct txn_entry *e, struct tc_slice key,
                           struct tc_arena *memory, struct store_derivation *d) {
    struct index_write w = {.key = key,
                            .allow_violations = true,
                            .collection_bytes = d->write.collection_bytes,
                            .collection_bytes_max = UINT64_MAX};
    struct index_derived after;
    struct tc_slice value = TC_SLICE_EMPTY;
    struct txn_lock lock;
    TC_TRY(read_lock(r, e, key, &value, &d->seen_index));
    if (value.len == 0)
        return TC_OK;
    TC_TRY(txn_lock_decode(tc_arena_dup(memory, value), &lock));
    w.new_item = lock.item;
    TC_TRY(store__read_latest(r, key, &w.old_item, &d->seen_index));
    if (!lock.writes || index_derive(r->data.schema, &w, memory, &after) != TC_OK ||
        after.collection_bytes <= w.collection_bytes)
        return TC_OK;
    uint64_t growth = after.collection_bytes - w.collection_bytes;
    uint64_t *bound = &d->write.collection_bytes_max;
    *bound -= growth < *bound ? growth : *bound;
    return TC_OK;
}

tc_err store__txn_reserve(struct replica *r, const struct txn_entry *e,
                          struct store_derivation *d) {
    if (r->txn.leader == NULL || !index_schema_has_local(r->data.schema) ||
        TC_MUTANT("prepared-growth-not-reserved"))
        return TC_OK;
    uint64_t items = r->txn.leader->locks.count + (e ? e->count : 0) + 1;
    if (d->write.collection_bytes + items * GROWTH_BYTES_MAX <= d->write.collection_bytes_max)
        return TC_OK;
    struct tc_slice collection = d->write.key, key;
    struct tc_arena memory = {0};
    size_t at = 0;
    void *note;
    tc_err err = key_check(d->write.key, &collection.len);
    while (err == TC_OK && tc_map_next(&r->txn.leader->locks, &at, &key, &note)) {
        if (tc_slice_has_prefix(key, collection))
            err = reserve_item(r, e, key, &memory, d);
        tc_arena_reset(&memory);
    }
    tc_arena_deinit(&memory);
    return err;
}
